package enroll

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/program"
)

const (
	marker    = "holdfast-output" // separates a script's output from that of the login shell's startup files
	sshFailed = 255               // the exit status of ssh for its own errors
)

// Host is a machine that is reached through ssh. Its commands share one connection, so ssh asks for a
// password only once.
type Host struct {
	Target string // as ssh takes it: [USER@]HOST

	ssh      []string
	dir      string   // holds the socket of the shared connection
	sudo     []string // nil if the user is root
	password []byte   // a line for sudo, if it needs one
}

// NewHost prepares a connection. ssh is the command with the administrator's options.
func NewHost(ssh []string, target string) (*Host, error) {
	dir, err := os.MkdirTemp("/tmp", "crm-ssh-") // TMPDIR may be too long for a socket's path
	if err != nil {
		return nil, exit.Errorf(exit.CannotCreate, "%w", err)
	}
	return &Host{Target: target, dir: dir, ssh: slices.Concat(ssh, []string{
		"-T", "-S", filepath.Join(dir, "socket"), "-oControlMaster=auto", "-oControlPersist=300",
		"-oConnectTimeout=20", "-oServerAliveInterval=10", "-oRemoteCommand=none", "-oClearAllForwardings=yes",
	})}, nil
}

// Close ends the shared connection.
func (h *Host) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	_ = h.command(ctx, "-O", "exit", "--", h.Target).Run() // there may be no connection
	_ = os.RemoveAll(h.dir)
}

func (h *Host) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, h.ssh[0], slices.Concat(h.ssh[1:], args)...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // lets ssh restore the terminal
	cmd.WaitDelay = 2 * time.Second                                          // the shared connection may keep standard error open
	return cmd
}

// run runs a shell script with arguments, and returns its output. Each line of the script must be a
// complete command: the lines are joined, because some login shells reject a quoted line break.
func (h *Host) run(ctx context.Context, input io.Reader, script string, args ...string) (string, error) {
	script = "PATH=$PATH:/usr/sbin:/sbin; echo " + marker + "; " + strings.ReplaceAll(script, "\n", "; ")
	cmd := h.command(ctx, "--", h.Target, program.Line(slices.Concat(h.sudo, []string{"sh", "-ec", script, "sh"}, args)))
	var stdout, stderr bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(h.password), &stdout, &stderr
	if input != nil {
		cmd.Stdin = io.MultiReader(cmd.Stdin, input)
	}
	err := cmd.Run()
	greeting, output, started := strings.Cut(stdout.String(), marker+"\n")
	if started && (err == nil || errors.Is(err, exec.ErrWaitDelay)) {
		return output, nil
	}
	if cmd.ProcessState == nil || ctx.Err() != nil {
		return "", exit.Errorf(exit.Unavailable, "ssh: %w", cmp.Or(ctx.Err(), err))
	}
	for line := range bytes.Lines(stderr.Bytes()) {
		var failure console.Failure // from 'crm -o json'
		if json.Unmarshal(line, &failure) == nil && failure.ExitCode != exit.OK {
			return "", exit.Refuse(failure.ExitCode, failure.Code, "%s", plain.OneLine(failure.Error))
		}
	}
	reason := plain.LastLines(cmp.Or(stderr.String(), output, greeting, cmd.ProcessState.String()), 3)
	if cmd.ProcessState.ExitCode() == sshFailed {
		return "", exit.Errorf(exit.Unavailable, "ssh failed (%s); specify USER@HOST, or options with --ssh, if it needs them", reason)
	}
	return "", exit.Errorf(exit.Unavailable, "%s", reason)
}

// becomeRoot makes later scripts run through sudo. With -k, sudo ignores cached credentials, so it
// reads a password either always or never, and the password cannot end up in a script's input.
func (h *Host) becomeRoot(ctx context.Context, askPassword func(prompt string) ([]byte, error)) error {
	if _, err := h.run(ctx, nil, "command -v sudo"); err != nil {
		return exit.Errorf(exit.NoPermission, "the user is not root, and sudo is not installed: log in as root@HOST")
	}
	h.sudo = []string{"sudo", "-k", "-n"}
	_, err := h.run(ctx, nil, "true")
	if err == nil {
		return nil
	}
	password, unanswered := askPassword("Password for sudo on " + h.Target + ": ")
	if unanswered != nil {
		return exit.Errorf(exit.NoPermission, "%v; enter the password at a terminal, or log in as root@HOST", err)
	}
	h.sudo, h.password = []string{"sudo", "-k", "-S", "-p", ""}, append(password, '\n')
	if _, err := h.run(ctx, nil, "true"); err != nil {
		return exit.Errorf(exit.NoPermission, "%v", err)
	}
	return nil
}
