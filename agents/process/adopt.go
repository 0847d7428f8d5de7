package process

import (
	"bufio"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// In maintenance people restart or move a service from a shell. That process has no record, mark
// or tag, and a start would run the service twice. So probes and starts look for it, and make it
// the resource's.
//
// Invariant: a process is claimed only if no resource or service has it, and program, arguments,
// user, directory and environment are those that are configured. Any other is somebody else's.

// lookOrClaim is look, and claims a copy that was started by hand if nothing else is found.
func (a *Agent) lookOrClaim(req agents.Request, s settings) (found, error) {
	f, err := a.look(s.pidfile, false)
	if err != nil || !f.nothing() || len(s.command) == 0 {
		return f, err
	}
	l, r := s.plan(req)
	if r.Code != agents.OK {
		return f, nil
	}
	a.claiming.Lock() // two resources may have the same command
	defer a.claiming.Unlock()
	copies := slices.DeleteFunc(f.census.EndingIn(s.command[1:]), func(p proc.Stat) bool { return !s.isCopy(l, p.PID) })
	if len(copies) == 0 {
		return f, nil
	}
	for _, p := range f.census.WithDescendants(copies) {
		if err := markOf(s.pidfile).Attach(p.PID); err != nil {
			a.log.Warn("cannot tag the adopted process; the agent may be unable to find the process when stopping the resource", "resource", req.Resource, "pid", p.PID, "error", err)
		}
	}
	main := slices.MinFunc(copies, func(p, q proc.Stat) int { return cmp.Or(cmp.Compare(p.Born, q.Born), p.PID-q.PID) })
	if err := (identity{pid: main.PID, born: main.Born, boot: f.boot}).write(s.pidfile); err != nil {
		return f, fmt.Errorf("process %d runs the command, but the agent cannot write the pid file: %w", main.PID, err)
	}
	a.log.Info("the command was started manually; adopting its process as the resource", "resource", req.Resource, "pid", main.PID)
	a.announceStart(s.pidfile)
	return a.look(s.pidfile, false)
}

// isCopy says whether a process is what the launcher would start, and belongs to no resource.
func (s settings) isCopy(l launcher, pid int) bool {
	if _, marked := proc.Variable(pid, markVariable); marked || proc.Tag(pid) != 0 || !proc.SameNamespace(pid) {
		return false
	}
	if pid == 1 || !fromShell(proc.Unit(pid)) {
		return false
	}
	uid, ok := proc.User(pid)
	if !ok || uid != os.Geteuid() && (l.cred == nil || uid != int(l.cred.Uid)) {
		return false
	}
	if s.directory != "/" && !sameFile(s.directory, fmt.Sprintf("/proc/%d/cwd", pid)) {
		return false
	}
	for _, variable := range s.environment {
		name, want, _ := strings.Cut(variable, "=")
		if got, _ := proc.Variable(pid, name); got != want && name != "PATH" {
			return false
		}
	}
	return runs(pid, l.program, s.command[1:])
}

// fromShell says whether a person's shell may have started a process of this systemd service.
// "run-" begins the names that systemd-run(1) makes up.
func fromShell(unit string) bool {
	login := []string{"ssh.", "sshd.", "sshd@", "getty@", "serial-getty@", "user@", "run-"}
	return unit == "" || unit == proc.Unit(os.Getpid()) || slices.ContainsFunc(login, func(name string) bool { return strings.HasPrefix(unit, name) })
}

// runs says whether a process runs a program, or a script by its interpreter, with these arguments.
func runs(pid int, program string, args []string) bool {
	argv := proc.Arguments(pid)
	before := len(argv) - len(args)
	if before < 1 || !slices.Equal(argv[before:], args) {
		return false
	}
	if before == 1 { // a program such as busybox is several, by its name
		return filepath.Base(argv[0]) == filepath.Base(program) && sameFile(program, fmt.Sprintf("/proc/%d/exe", pid))
	}
	script := argv[before-1]
	if !filepath.IsAbs(script) {
		script = fmt.Sprintf("/proc/%d/cwd/%s", pid, script)
	}
	if !sameFile(program, script) {
		return false
	}
	// An editor has the script's name on its command line too.
	line := interpreter(program)
	return len(line) > 0 && filepath.Base(argv[0]) == filepath.Base(line[0]) && (before == 2 || slices.Equal(argv[1:before-1], line[1:]))
}

// interpreter is the command in a script's first line, without env(1). It is nil for other files.
func interpreter(script string) []string {
	f, err := os.Open(script)
	if err != nil {
		return nil
	}
	defer f.Close()
	first, _ := bufio.NewReaderSize(f, 256).ReadSlice('\n') // the kernel reads no more (execve(2))
	line, ok := strings.CutPrefix(string(first), "#!")
	words := strings.Fields(line)
	if !ok {
		return nil
	}
	if len(words) > 1 && filepath.Base(words[0]) == "env" {
		return words[1:]
	}
	return words
}

func sameFile(a, b string) bool {
	x, err1 := os.Stat(a)
	y, err2 := os.Stat(b)
	return err1 == nil && err2 == nil && os.SameFile(x, y)
}
