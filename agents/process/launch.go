package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/program"
)

const searchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// launcher is a command, ready to be launched.
type launcher struct {
	program string // the file that argv[0] names
	argv    []string
	env     []string
	cred    *syscall.Credential // nil: as ourselves
}

// plan checks on this node what the settings name: user, directory, program.
// What is missing makes the node, not the configuration, unfit.
func (s settings) plan(req agents.Request) (launcher, agents.Result) {
	who, cred, err := program.Account(s.user)
	if err != nil {
		code := agents.ErrInstalled
		if errors.Is(err, os.ErrPermission) {
			code = agents.ErrPermission
		}
		r := outcome.Of(code, "parameter user: %v", err)
		r.Lasting = true
		return launcher{}, r
	}
	if info, err := os.Stat(s.directory); err != nil {
		r := outcome.Of(agents.ErrInstalled, "parameter directory: %v", err)
		r.Absent = s.directory
		return launcher{}, r
	} else if !info.IsDir() {
		return launcher{}, outcome.Of(agents.ErrInstalled, "parameter directory: %s is not a directory", s.directory)
	}
	if info, err := os.Stat(s.pidfile); err == nil && !info.Mode().IsRegular() {
		return launcher{}, outcome.Of(agents.ErrInstalled, "parameter pidfile: %s is not a file; specify a file that the agent can write to", s.pidfile)
	} else if holdsOtherData(s.pidfile) {
		return launcher{}, outcome.Of(agents.ErrInstalled, "parameter pidfile: %s holds no process id, and would be overwritten; specify another file, or omit the parameter", s.pidfile)
	}
	env := append([]string{
		"PATH=" + searchPath, "LANG=C", "SHELL=/bin/sh", "HOME=" + who.HomeDir, "USER=" + who.Username, "LOGNAME=" + who.Username,
	}, s.environment...)
	env = append(env, "HOLDFAST_RESOURCE="+req.Resource, "HOLDFAST_NODE="+req.Node)
	file, err := findProgram(s.command[0], s.directory, env)
	if err != nil {
		r := outcome.Of(agents.ErrInstalled, "parameter command: %v", err)
		if r.Lasting = s.fromSystem(); filepath.IsAbs(s.command[0]) {
			r.Absent = s.command[0]
		} else if strings.Contains(s.command[0], "/") {
			r.Absent = filepath.Join(s.directory, s.command[0])
		}
		return launcher{}, r
	}
	return launcher{program: file, argv: s.command, env: env, cred: cred}, agents.Result{}
}

// fromSystem says whether the program is looked for in the system's own folders only: no
// disk of the cluster's is mounted there.
func (s settings) fromSystem() bool {
	return !strings.Contains(s.command[0], "/") && !slices.ContainsFunc(s.environment, func(v string) bool { return strings.HasPrefix(v, "PATH=") })
}

// findProgram looks where the shell's exec will look.
func findProgram(program, directory string, env []string) (string, error) {
	var places []string
	if strings.Contains(program, "/") {
		if !filepath.IsAbs(program) {
			program = filepath.Join(directory, program)
		}
		places = []string{program}
	} else {
		path := ""
		for _, v := range env { // the last one counts
			if value, ok := strings.CutPrefix(v, "PATH="); ok {
				path = value
			}
		}
		for dir := range strings.SplitSeq(path, ":") {
			places = append(places, filepath.Join(dir, program))
		}
	}
	for _, place := range places {
		if info, err := os.Stat(place); err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0 {
			return place, nil
		}
	}
	return "", fmt.Errorf("there is no executable %s on this node", program)
}

// launch brings the process into the world: behind the gate, then on record,
// then through the gate. If ctx is over by then, the gate never opens.
func (a *Agent) launch(ctx context.Context, l launcher, s settings) (identity, error) {
	log, out, err := a.logs.open(s.logName)
	if err != nil {
		return identity{}, err
	}
	defer log.Close()
	cmd := &exec.Cmd{Args: l.argv, Env: l.env, Dir: s.directory, Stdout: log, Stderr: log, SysProcAttr: &syscall.SysProcAttr{Setsid: true, Credential: l.cred}}
	how := program.Ordinary()
	how.Mark = markOf(s.pidfile)
	gate, err := how.Hold(cmd)
	if err != nil {
		return identity{}, fmt.Errorf("cannot start %q in %s: %w", l.argv[0], s.directory, err)
	}
	id, err := recordOf(cmd.Process.Pid, s.pidfile)
	c := a.adopt(s, id, cmd, out)
	if err == nil {
		err = ctx.Err()
	}
	if err != nil { // the gate stays shut, and the pipe's end ends it
		a.setEnding(s.pidfile, id)
		gate.Close()
		<-c.ended
		return identity{}, err
	}
	if err := gate.Open(); err != nil {
		return identity{}, fmt.Errorf("cannot signal process %d to run the command: %w", id.pid, err)
	}
	return id, nil
}

// recordOf learns the identity of a process just started and writes it down.
func recordOf(pid int, pidfile string) (identity, error) {
	id := identity{pid: pid}
	now, err := proc.Read(pid)
	if err != nil {
		return id, fmt.Errorf("cannot inspect process %d: %w", pid, err)
	}
	id.born = now.Born
	if id.boot, err = proc.BootID(); err != nil {
		return id, fmt.Errorf("cannot read the boot ID: %w", err)
	}
	if err := id.write(pidfile); err != nil {
		return id, fmt.Errorf("cannot write the pid file: %w", err)
	}
	return id, nil
}
