package program

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// ErrSurvived reports that a program has not exited within [Cmd.KillWait] after SIGKILL.
var ErrSurvived = errors.New("the process did not exit after SIGKILL")

// Cmd is a program that leads its own session and process group. If the context ends before the program does, the
// whole session is killed. Only a daemon that has started a session of its own survives.
//
// Every signal is sent before the program is reaped. Until then the kernel cannot reuse its process ID, so a
// signal never reaches an unrelated group.
type Cmd struct {
	*exec.Cmd

	// Starter starts the process, for example [Settings.Launch]. The default applies no settings.
	Starter func(*exec.Cmd) error
	// Grace is the time between SIGTERM and SIGKILL. Without a grace period, only SIGKILL is sent.
	Grace time.Duration
	// AwaitGroup, if set, waits during the grace period until the whole group has exited.
	// By default the grace period ends when the program itself exits.
	AwaitGroup func(ctx context.Context, group int, limit time.Duration)
	// KillWait limits the wait for the program's exit after SIGKILL. Zero means no limit.
	KillWait time.Duration
	// Sweep kills the rest of the group also when the program exits by itself.
	Sweep bool
	// Linger delays the sweep while a child keeps standard output open.
	Linger time.Duration

	// Interrupted reports that the context ended before the program did. Start and Wait set it.
	Interrupted bool

	ctx          context.Context
	outputClosed chan struct{}
}

// Command prepares a program. The context is checked by [Cmd.Start] and watched by [Cmd.Wait].
func Command(ctx context.Context, path string, args ...string) *Cmd {
	return &Cmd{Cmd: exec.Command(path, args...), Starter: (*exec.Cmd).Start, ctx: ctx}
}

// Start starts the program in a new session.
func (c *Cmd) Start() error {
	if err := c.ctx.Err(); err != nil {
		c.Interrupted = true
		return err
	}
	if c.SysProcAttr == nil {
		c.SysProcAttr = &syscall.SysProcAttr{}
	}
	c.SysProcAttr.Setsid = true
	if c.Linger > 0 && c.Stdout != nil {
		c.outputClosed = make(chan struct{})
		watched := &watchedOutput{c.Stdout, c.outputClosed}
		if c.Stderr == c.Stdout {
			c.Stderr = watched
		}
		c.Stdout = watched
	}
	return c.Starter(c.Cmd)
}

// Wait returns when the program has been reaped, with the errors of [exec.Cmd.Wait]. A child that keeps the output
// open is no error. After [ErrSurvived], the program is reaped in the background, and ProcessState must not be read.
func (c *Cmd) Wait() error {
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		awaitZombie(c.Process.Pid)
	}()
	select {
	case <-exited:
		if c.Sweep {
			closedWithin(c.outputClosed, c.Linger)
			c.signalGroup(syscall.SIGKILL)
		}
		return c.reap()
	case <-c.ctx.Done():
		c.Interrupted = true
		return c.interrupt(exited)
	}
}

// interrupt ends the group and reaps the program.
func (c *Cmd) interrupt(exited <-chan struct{}) error {
	if c.Grace > 0 {
		c.signalGroup(syscall.SIGTERM)
		if c.AwaitGroup != nil {
			c.AwaitGroup(context.WithoutCancel(c.ctx), c.Process.Pid, c.Grace)
		} else {
			closedWithin(exited, c.Grace)
		}
	}
	c.signalGroup(syscall.SIGKILL)
	killSession(c.Process.Pid)
	if c.KillWait > 0 && !closedWithin(exited, c.KillWait) {
		go func() {
			<-exited
			_ = c.Cmd.Wait()
		}()
		return ErrSurvived
	}
	<-exited
	return cmp.Or(c.reap(), c.ctx.Err())
}

func (c *Cmd) reap() error {
	if err := c.Cmd.Wait(); !errors.Is(err, exec.ErrWaitDelay) {
		return err
	}
	return nil
}

// killSession kills the other process groups of a session, such as the one that timeout(1) makes for its command.
func killSession(session int) {
	entries, _ := os.ReadDir("/proc") // without /proc, only the leader's group is killed
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		group, _ := unix.Getpgid(pid)
		if id, _ := unix.Getsid(pid); id == session && group > 1 {
			_ = syscall.Kill(-group, syscall.SIGKILL) // the group may have just ended
		}
	}
}

// Run starts the program and waits for it.
func (c *Cmd) Run() error {
	if err := c.Start(); err != nil {
		return err
	}
	return c.Wait()
}

// Output runs the program and returns its standard output. It must not be combined with KillWait.
func (c *Cmd) Output() ([]byte, error) {
	var out bytes.Buffer
	c.Stdout = &out
	err := c.Run()
	return out.Bytes(), err
}

// CombinedOutput is like [Cmd.Output], but includes standard error.
func (c *Cmd) CombinedOutput() ([]byte, error) {
	var out bytes.Buffer
	c.Stdout, c.Stderr = &out, &out
	err := c.Run()
	return out.Bytes(), err
}

// signalGroup ignores errors, because the group may have no living member.
func (c *Cmd) signalGroup(signal syscall.Signal) { _ = syscall.Kill(-c.Process.Pid, signal) }

// awaitZombie returns when a child has exited, without reaping it.
func awaitZombie(pid int) {
	for {
		err := unix.Waitid(unix.P_PID, pid, nil, unix.WEXITED|unix.WNOWAIT, nil)
		if !errors.Is(err, unix.EINTR) {
			return
		}
	}
}

func closedWithin(done <-chan struct{}, limit time.Duration) bool {
	select {
	case <-done:
		return true
	case <-time.After(limit):
		return false
	}
}

// watchedOutput reports when the last process has closed an output pipe. Package exec copies the pipe with
// [io.Copy], which calls ReadFrom.
type watchedOutput struct {
	io.Writer
	closed chan struct{}
}

func (w *watchedOutput) ReadFrom(pipe io.Reader) (int64, error) {
	defer close(w.closed)
	return io.Copy(w.Writer, pipe)
}
