package program

import (
	"errors"
	"fmt"
	"io"
	"os/exec"
	"syscall"
)

// StartGuard starts a command that cleans up after this process, even after SIGKILL. The command reads its standard
// input, which ends when this process exits. end sends the line "done" after an orderly exit, and waits for the command.
func StartGuard(cmd *exec.Cmd) (end func() error, err error) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // an interrupt from the keyboard must not reach the guard
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("the cleanup process: %w", err)
	}
	return func() error {
		_, err := io.WriteString(stdin, "done\n")
		if errors.Is(err, syscall.EPIPE) { // the guard was killed, and had nothing to do
			_ = cmd.Wait()
			return nil
		}
		return errors.Join(err, cmd.Wait())
	}, nil
}
