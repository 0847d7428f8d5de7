package runner

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// defaultPath is for jobs, and for the supervisor, which runs getent to look up their users.
const defaultPath = "PATH=" + jobstate.DefaultPath

// SupervisorName is the name under which this program is the supervisor of an attempt.
const SupervisorName = "holdfast-run"

// Grace is the time between SIGTERM and SIGKILL.
const Grace = jobstate.StopGrace

// Supervise is the whole life of a supervisor. It has the attempt's file as descriptor 3, and returns its exit code.
func Supervise(in io.Reader) int {
	asked := make(chan os.Signal, 1)
	signal.Notify(asked, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
	syscall.CloseOnExec(3)
	file := os.NewFile(3, "attempt")
	var o Order
	me, err := proc.Read(os.Getpid())
	if err != nil || json.NewDecoder(in).Decode(&o) != nil || addNotes(file, notes{PID: me.PID, Born: me.Born}) != nil {
		return 1 // the daemon has died meanwhile, and the next one starts again
	}
	_ = os.WriteFile("/proc/self/comm", []byte(SupervisorName), 0)
	end := jobstate.End{Result: jobstate.Interrupted, Why: readNotes(file).Halt}
	if end.Why == "" {
		end = o.run(asked, func() string { return readNotes(file).Halt })
	}
	if addNotes(file, notes{End: &end}) != nil {
		return 1
	}
	return 0
}

// run returns when the command and all its descendants have ended.
func (o Order) run(asked <-chan os.Signal, halt func() string) (end jobstate.End) {
	began, out := time.Now(), &output{path: o.Output, tail: program.Buffer{Tail: 2 * jobstate.MaxTail}}
	pid, err := o.start(out)
	if err != nil {
		return unstartable(err)
	}
	exited, reaped := make(chan syscall.WaitStatus, 1), make(chan struct{})
	go reap(pid, exited, reaped)
	var timeout <-chan time.Time
	if o.Timeout > 0 {
		timeout = time.After(o.Timeout)
	}
	wait, commandExited, allExited := time.Duration(0), exited, chan struct{}(nil)
	if o.Background == "wait" {
		commandExited, allExited = nil, reaped
	}
	select {
	case <-allExited:
		wait = lastMoment
	case status := <-commandExited:
		exited <- status
		wait = lastMoment
	case <-timeout:
		end.Result, end.Why = jobstate.Failed, fmt.Sprintf("it timed out after %v", o.Timeout)
	case s := <-asked:
		end.Result, end.Why = jobstate.Interrupted, cmp.Or(halt(), "its supervisor got the signal "+unix.SignalName(s.(syscall.Signal)))
	}
	left := endDescendants(reaped, wait)
	result, code, why := judge(<-exited)
	if end.Code = code; end.Result == "" {
		if end.Result, end.Why = result, why; left > 0 {
			end.Why = strings.TrimPrefix(fmt.Sprintf("%s; its background processes were killed (%s)", why, plain.Count(left, "program")), "; ")
		}
	}
	if end.Result == jobstate.OK && left > 0 && o.Background == "fail" {
		end.Result, end.Code, end.Why = jobstate.Failed, 1, end.Why+`; set background = "wait" or "stop"`
	}
	end.TookMS = time.Since(began).Milliseconds()
	end.Output, end.Tail = out.finish(o.Secrets)
	return end
}

// maxWhy bounds a reason, which goes into the log.
const maxWhy = 200

// unstartable is the end of an attempt whose command has not begun.
func unstartable(err error) jobstate.End {
	return jobstate.End{Result: jobstate.Unstartable, Code: 127, Why: plain.Line(err.Error(), maxWhy)}
}

// start starts the command as a child. Orphans among its descendants become children too.
func (o Order) start(out *output) (pid int, err error) {
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return 0, fmt.Errorf("cannot track child processes: %w", err)
	}
	who, credential, err := program.Account(o.User)
	if err != nil {
		return 0, err
	}
	env := slices.Concat([]string{
		defaultPath, "LANG=C.UTF-8", "SHELL=/bin/sh",
		"HOME=" + who.HomeDir, "USER=" + who.Username, "LOGNAME=" + who.Username,
	}, o.Environment, os.Environ())
	for _, v := range env {
		if path, ok := strings.CutPrefix(v, "PATH="); ok {
			_ = os.Setenv("PATH", path) // for the search below; the last one counts
		}
	}
	cmd := exec.Command(o.Words[0], o.Words[1:]...)
	cmd.Env, cmd.Dir, cmd.SysProcAttr = env, o.Directory, &syscall.SysProcAttr{Setpgid: true, Credential: credential}
	if info, err := os.Stat(who.HomeDir); o.Directory == "" && err == nil && info.IsDir() {
		cmd.Dir = who.HomeDir
	} else if _, err := os.Stat(cmp.Or(o.Directory, "/")); err != nil {
		return 0, fmt.Errorf("there is no directory %s on this node", o.Directory)
	}
	if o.Input != "" {
		cmd.Stdin = strings.NewReader(o.Input)
	}
	pipe, err := out.open(credential)
	if err != nil {
		return 0, err
	}
	defer pipe.Close()
	cmd.Stdout, cmd.Stderr = pipe, pipe
	if err = cmd.Start(); errors.Is(err, syscall.ENOEXEC) { // a script without "#!" goes to the shell, as in execvp(3)
		cmd = &exec.Cmd{
			Path: "/bin/sh", Args: slices.Concat([]string{"sh", cmd.Path}, o.Words[1:]),
			Env: env, Dir: cmd.Dir, SysProcAttr: cmd.SysProcAttr, Stdin: cmd.Stdin, Stdout: pipe, Stderr: pipe,
		}
		err = cmd.Start()
	}
	if errors.Is(err, exec.ErrNotFound) || errors.Is(err, os.ErrNotExist) {
		return 0, fmt.Errorf("there is no program %s on this node, or its interpreter is missing", o.Words[0])
	} else if err != nil {
		return 0, fmt.Errorf("%s cannot be started as %s: %w", o.Words[0], who.Username, cmp.Or(errors.Unwrap(err), err))
	}
	return cmd.Process.Pid, nil
}

// reap collects all children, and tells how the command itself has ended.
func reap(command int, exited chan<- syscall.WaitStatus, reaped chan<- struct{}) {
	defer close(reaped)
	for {
		var status syscall.WaitStatus
		if pid, err := syscall.Wait4(-1, &status, 0, nil); pid == command {
			exited <- status
		} else if errors.Is(err, syscall.ECHILD) {
			return
		}
	}
}

// lastMoment lets a command's helpers finish, such as a tee that bash does not wait for.
const lastMoment = time.Second

// endDescendants returns when there is none, and counts those that had to be asked.
func endDescendants(reaped <-chan struct{}, wait time.Duration) (asked int) {
	family := proc.Family{Also: func(s proc.Stat) bool { return s.Parent == os.Getpid() }}
	for ; ; wait = lastMoment {
		select {
		case <-reaped:
			return asked
		case <-time.After(wait):
			members, _ := family.Members()
			asked = max(asked, len(members))
			_ = family.End(context.Background(), syscall.SIGTERM, Grace) // it is tried again
		}
	}
}

func judge(status syscall.WaitStatus) (result jobstate.Result, code int, why string) {
	switch {
	case status.Signaled():
		return jobstate.Failed, 128 + int(status.Signal()), "it was killed by " + unix.SignalName(status.Signal())
	case status.ExitStatus() != 0:
		return jobstate.Failed, status.ExitStatus(), fmt.Sprintf("exit code %d", status.ExitStatus())
	}
	return jobstate.OK, 0, ""
}
