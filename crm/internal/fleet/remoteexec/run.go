package remoteexec

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/program"
)

const (
	// Grace is the time between SIGTERM and SIGKILL.
	Grace = 5 * time.Second
	// shortGrace is that time while the daemon stops or starts.
	shortGrace = 500 * time.Millisecond
	// lastMoment lets a command's helpers finish, such as a tee that bash does not wait for.
	lastMoment = time.Second

	searchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
)

// mark is in the environment of all commands of this node.
func (h *Host) mark() program.Mark {
	return program.Mark{Variable: program.MarkPrefix + "ERRANDS", Value: h.cluster + "/" + h.node}
}

// EndOrphans ends the commands that an earlier daemon has left when it died. Call it before the first errand.
func (h *Host) EndOrphans() {
	if left, err := h.end(proc.Family{Mark: h.mark()}, shortGrace); left > 0 {
		h.log.Warn("killed 'crm run' commands left over from a previous daemon", "processes", left, "error", err)
	}
}

// end ends a family, and counts its members. A daemon that stops cuts the grace short.
func (h *Host) end(family proc.Family, grace time.Duration) (int, error) {
	members, err := family.Members()
	if len(members) == 0 {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), grace+3*time.Second)
	defer cancel()
	defer context.AfterFunc(h.life, func() { _ = family.End(ctx, 0, shortGrace) })() // the End below reports
	return len(members), family.End(ctx, syscall.SIGTERM, grace)
}

func (r *Run) do(ctx context.Context, h *Host, _ io.Reader, tell func(Progress)) Outcome {
	how, output := program.Ordinary(), &output{tell: tell, unbounded: r.Live}
	how.Mark = program.Mark{Variable: program.MarkPrefix + "ERRAND", Value: rand.Text()}
	cmd, err := r.command(h)
	if ctx.Err() != nil {
		return BrokenOff(ctx)
	}
	if err == nil {
		err = output.launch(how, cmd)
	}
	if err != nil {
		return unstartable(err)
	}
	session := cmd.Process.Pid
	var out Outcome
	select {
	case <-whenDone(func() { _ = cmd.Wait() }): // ProcessState tells
		out = exited(cmd.ProcessState.Sys().(syscall.WaitStatus))
		output.await(lastMoment)
	case <-ctx.Done():
		out = BrokenOff(ctx)
	}
	left, err := h.end(proc.Family{Mark: how.Mark, Also: func(s proc.Stat) bool { return s.Session == session }}, Grace)
	switch {
	case err != nil:
		out.Why += "; " + err.Error()
	case left > 0 && (out.Result == OK || out.Result == Failed):
		out.Why += "; its background processes were killed"
	}
	out.Why, out.Omitted = strings.TrimPrefix(out.Why, "; "), output.finish()
	return out
}

// command is the command in a session of its own, with the environment of a job.
func (r *Run) command(h *Host) (*exec.Cmd, error) {
	who, credential, err := program.Account(r.User)
	if err != nil {
		return nil, err
	}
	dir := "/"
	if info, err := os.Stat(who.HomeDir); err == nil && info.IsDir() {
		dir = who.HomeDir
	}
	path, err := find(r.Command[0], dir)
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(path, r.Command[1:]...)
	cmd.Dir, cmd.SysProcAttr, cmd.WaitDelay = dir, &syscall.SysProcAttr{Setsid: true, Credential: credential}, lastMoment
	cmd.Env = []string{
		"PATH=" + searchPath, "LANG=C.UTF-8", "SHELL=/bin/sh", "HOME=" + who.HomeDir, "USER=" + who.Username, "LOGNAME=" + who.Username,
		"HOLDFAST_NODE=" + h.node, h.mark().String(),
	}
	if len(r.Input) > 0 {
		cmd.Stdin = bytes.NewReader(r.Input)
	}
	return cmd, nil
}

// find looks for a program as a shell in dir would. The daemon's own PATH does not count.
func find(name, dir string) (string, error) {
	folders := filepath.SplitList(searchPath)
	if filepath.IsAbs(name) {
		folders = []string{"/"}
	} else if strings.Contains(name, "/") {
		folders = []string{dir}
	}
	for _, folder := range folders {
		path := filepath.Join(folder, name)
		if _, err := os.Stat(path); err == nil {
			return path, nil
		}
	}
	return "", Outcome{Result: Failed, Code: 127, Why: "there is no program " + plain.Line(name, 80)}
}

// unstartable has the exit code that a shell would give.
func unstartable(err error) Outcome {
	if out, is := errors.AsType[Outcome](err); is {
		return out
	}
	if onPath, is := err.(*os.PathError); is {
		err = onPath.Err
	}
	return Outcome{Result: Failed, Code: 126, Why: fmt.Sprintf("it cannot be started: %v", err)}
}

func exited(status syscall.WaitStatus) Outcome {
	switch {
	case status.Signaled():
		return Outcome{Result: Failed, Code: 128 + int(status.Signal()), Why: "it was killed by " + unix.SignalName(status.Signal())}
	case status.ExitStatus() != 0:
		return Outcome{Result: Failed, Code: status.ExitStatus()}
	}
	return Outcome{Result: OK}
}
