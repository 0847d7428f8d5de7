package guest

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/screen"
)

// ExitCode returns the exit code of a process, or 128 plus the number of the signal that killed it, as shells do.
func ExitCode(state *os.ProcessState) int {
	status := state.Sys().(syscall.WaitStatus)
	if status.Signaled() {
		return 128 + int(status.Signal())
	}
	return status.ExitStatus()
}

func (a *agent) run(c *call, command *Command) (int, error) {
	if len(command.Args) == 0 {
		return 0, errors.New("the command is empty")
	}
	cmd := exec.Command(command.Args[0], command.Args[1:]...)
	cmd.Env = command.Env
	cmd.SysProcAttr = &unix.SysProcAttr{Setsid: true}
	var err error
	if command.Terminal != nil {
		err = a.runOnTerminal(c, cmd, command.Terminal)
	} else {
		err = a.runOnPipes(c, cmd)
	}
	if cmd.ProcessState == nil {
		return 0, err
	}
	return ExitCode(cmd.ProcessState), nil
}

func (a *agent) runOnPipes(c *call, cmd *exec.Cmd) error {
	cmd.Stdout, cmd.Stderr = frameWriter{c.stream, frameOutput}, frameWriter{c.stream, frameErrors}
	in, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	defer a.register(c, cmd.Process.Pid, unix.SIGTERM)()
	go func() {
		_, _ = io.Copy(in, c.input)
		_ = in.Close()
	}()
	return cmd.Wait()
}

func (a *agent) runOnTerminal(c *call, cmd *exec.Cmd, size *unix.Winsize) error {
	ours, theirs, err := screen.NewTerminal()
	if err != nil {
		return err
	}
	defer ours.Close()
	resize := func(size *unix.Winsize) { _ = unix.IoctlSetWinsize(int(ours.Fd()), unix.TIOCSWINSZ, size) }
	resize(size)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = theirs, theirs, theirs
	cmd.SysProcAttr.Setctty = true
	if err := errors.Join(cmd.Start(), theirs.Close()); err != nil {
		return err
	}
	defer a.register(c, cmd.Process.Pid, unix.SIGHUP)()
	go func() { _, _ = io.Copy(ours, c.input) }()
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		_, _ = io.Copy(frameWriter{c.stream, frameOutput}, ours) // fails with EIO when no process has the terminal open
	}()
	for {
		select {
		case size := <-c.sizes:
			resize(&size)
		case <-closed:
			return cmd.Wait()
		}
	}
}

// register arranges for a command to get a signal when its client asks for that or disconnects.
func (a *agent) register(c *call, pid int, signal unix.Signal) (unregister func()) {
	stop := func() { _ = unix.Kill(-pid, signal) }
	a.commands.Store(pid, stop)
	cancel := context.AfterFunc(c.ctx, stop)
	_ = c.sendJSON(frameStarted, pid) // a broken connection cancels c.ctx
	return func() {
		cancel()
		a.commands.Delete(pid)
	}
}
