package check

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// The exit statuses by which a shell says that it could not run a command (POSIX, Shell Command
// Language, 2.8.2). Other programs may mean anything by them.
const (
	notExecutable = 126
	notFound      = 127
)

// lateOutput is how long a check waits for children that keep the output open.
const lateOutput = 50 * time.Millisecond

var shells = []string{"sh", "ash", "bash", "dash", "ksh", "zsh"}

// askProgram runs the command in a process group of its own, and kills the group at the end.
//
// A program that touches a hung disk may survive SIGKILL, and hang before its exec, too. The
// answer waits for it only after a marked program was cancelled, and for at most a second.
func (c Check) askProgram(ctx context.Context, t Target) (string, error) {
	ended := make(chan struct{})
	text, err := detached(ctx, func() (string, error) {
		defer close(ended)
		return c.runProgram(ctx, t)
	})
	if c.mark != (program.Mark{}) && errors.Is(ctx.Err(), context.Canceled) {
		select { // the stop of a resource looks for marked processes next, and would miss one that is still being launched
		case <-ended:
		case <-time.After(time.Second):
		}
	}
	return text, err
}

func (c Check) runProgram(ctx context.Context, t Target) (string, error) {
	who, cred, err := program.Account(c.user)
	if err != nil {
		return "", unable{err}
	}
	output := &program.Buffer{Head: MaxBody}
	cmd := program.Command(ctx, c.argv[0], c.argv[1:]...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = "/", output, output
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "LANG=C", "HOME=" + who.HomeDir, "USER=" + who.Username, "LOGNAME=" + who.Username,
		"CHECK_ADDRESS=" + t.Host, "CHECK_PORT=" + strconv.Itoa(t.Port),
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: cred}
	cmd.Sweep, cmd.Linger, cmd.WaitDelay = true, lateOutput, lateOutput
	how := program.Ordinary()
	cmd.Starter = how.Start
	if how.Mark = c.mark; c.mark != (program.Mark{}) {
		cmd.Starter = how.Launch
	}
	if err := cmd.Start(); err != nil {
		return "", unable{fmt.Errorf("cannot run the command: %s", cause(err))}
	}
	_ = cmd.Wait() // the state below says how it ended
	text := cmd.ProcessState.String()
	if words := plain.LastLines(output.String(), 2); words != "" {
		text += ": " + words
	}
	switch code := cmd.ProcessState.ExitCode(); {
	case code == 0:
		return text, nil
	case (code == notExecutable || code == notFound) && slices.Contains(shells, filepath.Base(c.argv[0])):
		return "", unable{fmt.Errorf("cannot run the command: %s", text)}
	}
	return "", errors.New(text)
}
