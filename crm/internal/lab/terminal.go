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

	"github.com/holdfast-ha/holdfast/internal/screen"
)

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
