package lock

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// child is the command. It shares the streams, the process group and all else with this process.
type child struct {
	process *os.Process
	ended   chan exit.Code
}

// find looks for a program as a shell does, before anybody waits for its lock.
func find(name string) (string, error) {
	path, err := exec.LookPath(name)
	switch {
	case err == nil || errors.Is(err, exec.ErrDot):
		return path, nil
	case errors.Is(err, exec.ErrNotFound), errors.Is(err, fs.ErrNotExist):
		return "", exit.Errorf(exit.NoCommand, "there is no command %q", name)
	}
	return "", exit.Errorf(exit.CannotRun, "%q cannot be run: %v", name, errors.Unwrap(err))
}

// start runs the command. This process adopts its orphans, so they are found even without their marks.
func start(path string, argv []string, env ...string) (*child, error) {
	try := func(path string, argv []string) (*os.Process, error) {
		cmd := &exec.Cmd{Path: path, Args: argv, Env: append(os.Environ(), env...), Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}
		err := cmd.Start()
		return cmd.Process, err
	}
	_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) // every kernel since 3.4 has it
	p, err := try(path, argv)
	if errors.Is(err, syscall.ENOEXEC) { // a script without "#!", as in execvp(3)
		p, err = try("/bin/sh", append([]string{"sh", path}, argv[1:]...))
	}
	if err != nil {
		return nil, exit.Errorf(exit.CannotRun, "%q cannot be run: %v", argv[0], err)
	}
	c := &child{process: p, ended: make(chan exit.Code, 1)}
	go c.reap()
	return c, nil
}

// reap collects the command, and the orphans that end before it.
func (c *child) reap() {
	var status unix.WaitStatus
	for {
		switch pid, err := unix.Wait4(-1, &status, 0, nil); {
		case errors.Is(err, unix.EINTR), err == nil && pid != c.process.Pid:
			continue
		case err != nil:
			c.ended <- exit.Software
		case status.Signaled():
			c.ended <- codeOf(status.Signal())
		default:
			c.ended <- exit.Code(status.ExitStatus())
		}
		return
	}
}

// pass hands a signal on, but not one that the terminal has sent to the command as well.
func (c *child) pass(s os.Signal) {
	if s != syscall.SIGINT && s != syscall.SIGQUIT || !inForeground() {
		_ = c.process.Signal(s) // it may have ended
	}
}

func inForeground() bool {
	tty, err := unix.Open("/dev/tty", unix.O_RDONLY|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer unix.Close(tty)
	group, err := unix.IoctlGetUint32(tty, unix.TIOCGPGRP)
	return err == nil && int(group) == unix.Getpgrp()
}

// codeOf is the exit code by which a shell reports a signal.
func codeOf(s os.Signal) exit.Code { return 128 + exit.Code(s.(syscall.Signal)) }

// ignored are the signals that this program was started to ignore, as by nohup(1). The command
// inherits that. It is read before the program catches any.
var ignored = map[os.Signal]bool{syscall.SIGHUP: signal.Ignored(syscall.SIGHUP), syscall.SIGINT: signal.Ignored(syscall.SIGINT)}

// signals are those that are meant for the command.
type signals struct {
	caught chan os.Signal
	last   os.Signal
}

func catchSignals() *signals {
	s := &signals{caught: make(chan os.Signal, 8)}
	for _, one := range []os.Signal{syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM, syscall.SIGUSR1, syscall.SIGUSR2} {
		if ignored[one] {
			signal.Ignore(one)
		} else {
			signal.Notify(s.caught, one)
		}
	}
	return s
}

// ended passes an outcome on. After Ctrl-C a shell ends its script only if the child has died of
// SIGINT, so this process does if the command has.
func (s *signals) ended(err error) error {
	if code, _ := exit.Outcome(err); code == codeOf(syscall.SIGINT) && (s.last == syscall.SIGINT || len(s.caught) > 0 && <-s.caught == syscall.SIGINT) {
		signal.Reset(syscall.SIGINT)
		runtime.LockOSThread()
		_ = unix.Tgkill(os.Getpid(), unix.Gettid(), syscall.SIGINT) // if that fails, the exit code tells
	}
	return err
}
