package lab

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/guest"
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

// Run runs the session in a host, and returns the command's
// exit code: 128 and the signal's number if a signal has ended it, as shells do.
// When ctx ends the command is told to end.
func (s *Session) Run(ctx context.Context, h *Host) (int, error) {
	if h.VM != nil {
		return s.runInVM(ctx, h.VM.Agent())
	}
	var state *os.ProcessState
	err := hosts.Inside(h.Init, func() (err error) {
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
	return guest.ExitCode(state), nil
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
		return fmt.Errorf("cannot open a terminal on the host: %w", err)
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
	detach, err := attachTerminal(in, ours, func() { copySize(in, ours) })
	if err != nil {
		return errors.Join(err, cmd.Process.Kill(), cmd.Wait())
	}
	defer detach()
	defer context.AfterFunc(ctx, func() { _ = unix.Kill(-cmd.Process.Pid, unix.SIGHUP) })()
	_, _ = io.Copy(out, ours) // it ends with EIO when nobody has the terminal any more
	return cmd.Wait()
}

// attachTerminal puts the user's terminal into raw mode, copies what is typed to keys, and calls
// resized when the terminal's size changes.
func attachTerminal(terminal *os.File, keys io.Writer, resized func()) (detach func(), err error) {
	restore, err := screen.MakeRaw(terminal)
	if err != nil {
		return nil, err
	}
	stopTyping, err := screen.Typed(terminal, func(typed []byte) error {
		_, err := keys.Write(typed)
		return err
	})
	if err != nil {
		restore()
		return nil, err
	}
	sizes := make(chan os.Signal, 1)
	signal.Notify(sizes, unix.SIGWINCH)
	go func() {
		for range sizes {
			resized()
		}
	}()
	return func() {
		signal.Stop(sizes)
		close(sizes)
		stopTyping()
		restore()
	}, nil
}

// sizeOf returns the size of a terminal, which is zero if it is unknown.
func sizeOf(terminal *os.File) *unix.Winsize {
	size, err := unix.IoctlGetWinsize(int(terminal.Fd()), unix.TIOCGWINSZ)
	if err != nil {
		return &unix.Winsize{}
	}
	return size
}

func copySize(from, to *os.File) {
	_ = unix.IoctlSetWinsize(int(to.Fd()), unix.TIOCSWINSZ, sizeOf(from)) // the old size serves as well
}
