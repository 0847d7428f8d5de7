package vm

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/internal/lab/blockdev"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/guest"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/internal/thread"
)

// Emulator is the program that runs a machine.
const Emulator = "qemu-system-x86_64"

// The reasons for which a process is killed.
var (
	errPowerCut = errors.New("it was fenced or its power was cut")
	errShutdown = errors.New("it was shut down")
	errReset    = errors.New("it reset itself")
	errWatchdog = errors.New("its watchdog reset it")
)

// process is a QEMU process, which lasts for one boot of a machine.
type process struct {
	ctx     context.Context // canceled with the reason for the kill
	kill    context.CancelCauseFunc
	cmd     *exec.Cmd
	workers sync.WaitGroup // serve the process's sockets, and never take the machine's lock

	monitor *monitor
	console *console
	exports map[string]*blockdev.Export
	setup   guest.Setup

	paused     atomic.Bool
	configured chan struct{} // closed when the agent accepts requests
	booted     chan struct{} // closed when systemd has started its services
	panicked   chan struct{} // closed when the kernel has panicked
	exited     chan struct{} // closed when QEMU and the workers have exited
}

// startProcess starts QEMU. The caller holds m.mu.
func (m *Machine) startProcess() (*process, error) {
	log, err := os.OpenFile(filepath.Join(m.group.cfg.Dir, m.name+".console"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	p := &process{
		exports: map[string]*blockdev.Export{}, setup: guest.Setup{Disks: map[string]string{}},
		configured: make(chan struct{}), booted: make(chan struct{}), panicked: make(chan struct{}), exited: make(chan struct{}),
	}
	p.ctx, p.kill = context.WithCancelCause(m.group.ctx)
	p.console = &console{log: log, onPanic: sync.OnceFunc(func() { close(p.panicked) })}
	p.cmd = exec.CommandContext(p.ctx, Emulator, m.arguments()...)
	p.cmd.Stdout, p.cmd.Stderr = p.console, p.console
	p.cmd.SysProcAttr = &unix.SysProcAttr{Pdeathsig: unix.SIGKILL}
	started := make(chan error)
	thread.Go(func() { // Pdeathsig is sent when the starting thread exits
		defer close(p.exited)
		defer log.Close()
		defer p.workers.Wait()
		err := errors.Join(p.addMonitor(), p.addDisks(m.disks), p.addInterfaces(m))
		if err == nil {
			err = p.cmd.Start()
		}
		for _, f := range p.cmd.ExtraFiles {
			_ = f.Close() // QEMU has its own copy
		}
		if started <- err; err == nil {
			if err := m.group.cfg.Switch.Adopt(m.name, p.cmd.Process.Pid); err != nil {
				p.kill(err)
			}
			_ = p.cmd.Wait() // ProcessState has the result
			err = fmt.Errorf("QEMU exited (%v)", p.cmd.ProcessState)
		}
		p.kill(err)
	})
	return p, <-started
}

// inherit passes a file to QEMU and returns its descriptor there.
func (p *process) inherit(f *os.File) int {
	p.cmd.ExtraFiles = append(p.cmd.ExtraFiles, f)
	return 2 + len(p.cmd.ExtraFiles)
}

// socketPair returns a connection to QEMU, and QEMU's descriptor for it.
func (p *process) socketPair() (*os.File, int, error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, 0, os.NewSyscallError("socketpair", err)
	}
	return os.NewFile(uintptr(pair[0]), "qemu"), p.inherit(os.NewFile(uintptr(pair[1]), "lab")), nil
}

func (p *process) state() State {
	switch {
	case p == nil:
		return Off
	case p.paused.Load():
		return Paused
	case notify.Closed(p.panicked):
		return Panicked
	case notify.Closed(p.booted):
		return Running
	}
	return Booting
}
