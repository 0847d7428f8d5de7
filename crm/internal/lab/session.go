package lab

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/screen"
)

// Session is a command in a host, with the caller's streams.
type Session struct {
	Command []string // empty: a login shell
	In      io.Reader
	Out     io.Writer
	Err     io.Writer
	// Terminal says that In and Out are a terminal of which the command gets one of
	// its own.
	Terminal bool
}

// searchPath is that of a login of root.
const searchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// Run runs the session in the host with that process 1, and returns the command's
// exit code: 128 and the signal's number if a signal has ended it, as shells do.
// When ctx ends the command is told to end.
func (s *Session) Run(ctx context.Context, init int) (int, error) {
	var state *os.ProcessState
	err := hosts.Inside(init, func() (err error) {
		cmd := s.command()
		if s.Terminal {
			err = runOnTerminal(ctx, cmd, s.In.(*os.File), s.Out.(*os.File))
		} else {
			err = s.run(ctx, cmd)
		}
		state = cmd.ProcessState
		return err
	})
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		return 0, err
	}
	status := state.Sys().(syscall.WaitStatus)
	if status.Signaled() {
		return 128 + int(status.Signal()), nil
	}
	return status.ExitStatus(), nil
}

// command prepares the command as a login of root would run it.
func (s *Session) command() *exec.Cmd {
	cmd := exec.Command("/bin/sh", "-c", `cd; [ $# -gt 0 ] && exec "$@"; [ -x "$SHELL" ] && exec "$SHELL" -l; exec sh -l`, "sh")
	cmd.Args = append(cmd.Args, s.Command...)
	term := os.Getenv("TERM")
	if term == "" || !s.Terminal {
		term = "dumb"
	}
	cmd.Env = []string{"PATH=" + searchPath, "HOME=/root", "USER=root", "LOGNAME=root", "SHELL=/bin/bash", "LANG=C.UTF-8", "TERM=" + term}
	return cmd
}

// run runs a command on streams that are no terminal.
func (s *Session) run(ctx context.Context, cmd *exec.Cmd) error {
	cmd.Stdout, cmd.Stderr = s.Out, s.Err
	cmd.SysProcAttr = &unix.SysProcAttr{Setpgid: true}
	// A process of another group may not read from a terminal, so we do it.
	if in, ok := s.In.(*os.File); ok && !isTerminal(in) {
		cmd.Stdin = in
	} else {
		in, err := cmd.StdinPipe()
		if err != nil {
			return err
		}
		go func() { // it ends with the input, or with the process
			_, _ = io.Copy(in, s.In)
			_ = in.Close()
		}()
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = unix.Kill(-cmd.Process.Pid, unix.SIGTERM) })()
	return cmd.Wait()
}

func isTerminal(f *os.File) bool {
	_, err := unix.IoctlGetTermios(int(f.Fd()), unix.TCGETS)
	return err == nil
}

// runOnTerminal runs a command on a new terminal of the host that the calling thread
// is in, and joins it with the person's terminal until the command has ended.
func runOnTerminal(ctx context.Context, cmd *exec.Cmd, in, out *os.File) error {
	ours, theirs, err := screen.NewTerminal()
	if err != nil {
		return fmt.Errorf("a terminal in the host: %w", err)
	}
	defer ours.Close()
	cmd.Stdin, cmd.Stdout, cmd.Stderr = theirs, theirs, theirs
	cmd.SysProcAttr = &unix.SysProcAttr{Setsid: true, Setctty: true, Ctty: 0}
	copySize(in, ours)
	err = cmd.Start()
	_ = theirs.Close()
	if err != nil {
		return err
	}
	restore, err := screen.MakeRaw(in)
	if err != nil {
		return errors.Join(err, cmd.Process.Kill(), cmd.Wait())
	}
	defer restore()
	defer context.AfterFunc(ctx, func() { _ = unix.Kill(-cmd.Process.Pid, unix.SIGHUP) })()

	sizes := make(chan os.Signal, 1)
	signal.Notify(sizes, unix.SIGWINCH)
	defer signal.Stop(sizes)
	over := make(chan struct{})
	defer close(over)
	go func() {
		for {
			select {
			case <-sizes:
				copySize(in, ours)
			case <-over:
				return
			}
		}
	}()
	typed, err := screen.Typed(in, func(keys []byte) error {
		_, err := ours.Write(keys)
		return err
	})
	if err != nil {
		return errors.Join(err, cmd.Process.Kill(), cmd.Wait())
	}
	defer typed()
	_, _ = io.Copy(out, ours) // it ends with EIO when nobody has the terminal any more
	return cmd.Wait()
}

func copySize(from, to *os.File) {
	if size, err := unix.IoctlGetWinsize(int(from.Fd()), unix.TIOCGWINSZ); err == nil {
		_ = unix.IoctlSetWinsize(int(to.Fd()), unix.TIOCSWINSZ, size) // the old size serves as well
	}
}
