package process

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"sync"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/limited"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// Agent runs processes. Make one with [New].
type Agent struct {
	runDir string
	log    hclog.Logger

	logs     logs
	claiming sync.Mutex // held while a process that was started by hand becomes a resource's

	mu       sync.Mutex
	children map[string]*child        // by pid file: the last process that we started, for its exit status
	ending   map[string]identity      // by pid file: the process that stop ends, so that watch keeps quiet
	started  map[string]chan struct{} // by pid file: closed when a process was started
}

// New makes the agent. runDir holds pid files and logs; it must be absolute,
// must not outlive a reboot (/run/...), and is made when it is missing. A nil
// logger is quiet.
func New(runDir string, log hclog.Logger) (*Agent, error) {
	if !absolute(runDir) {
		return nil, fmt.Errorf("process: run directory %q is not an absolute path", runDir)
	}
	if log == nil {
		log = hclog.NewNullLogger()
	}
	runDir, log = filepath.Clean(runDir), log.Named("process")
	return &Agent{
		runDir: runDir, log: log, logs: logs{dir: runDir, spare: runDir, log: log, users: map[string]int{}},
		children: map[string]*child{}, ending: map[string]identity{}, started: map[string]chan struct{}{},
	}, nil
}

// LogTo names a folder for the logs that outlasts a reboot. The run directory then has only those of processes that
// were started while that folder's disk was full or read-only. Call it before any operation.
func (a *Agent) LogTo(dir string) { a.logs.dir = dir }

// Keep says which resources the configuration has: the logs of all others go, of
// one that still runs when it has ended. Until it is called, all logs stay.
func (a *Agent) Keep(resources []string) { a.logs.keep(resources) }

// Run carries one operation out.
func (a *Agent) Run(ctx context.Context, req agents.Request) agents.Result {
	return limited.Run(ctx, req, a.run)
}

// Check reports the parameters that can never be right.
func (a *Agent) Check(_ agents.Spec, params map[string]string) []agents.Problem { return Check(params) }

// Owns is the pid file, if one is named.
func (a *Agent) Owns(_ agents.Spec, params map[string]string) []agents.Possession {
	s, problems := read(params, settings{})
	if problems != nil || s.pidfile == "" {
		return nil
	}
	return []agents.Possession{{Parameter: "pidfile", Thing: "pid file " + s.pidfile}}
}

func (a *Agent) run(ctx context.Context, req agents.Request) agents.Result {
	run := map[agents.Action]func(context.Context, agents.Request, settings) agents.Result{
		agents.Start: a.start, agents.Stop: a.stop, agents.Monitor: a.monitor, agents.ValidateAll: a.validate,
	}[req.Action]
	if r, refused := outcome.Refusal(ctx, req, "a process", run != nil); refused {
		return r
	}
	if req.Resource == "" {
		return outcome.Unnamed()
	}
	s, problems := a.settings(req)
	if problems != nil && (req.Action == agents.Start || req.Action == agents.ValidateAll) {
		return agents.Refuse(req, problems)
	}
	return run(ctx, req, s)
}

// validate says whether this node has what the settings name, and warns if another process
// already serves at its address or has its pid file.
func (a *Agent) validate(ctx context.Context, req agents.Request, s settings) agents.Result {
	if _, r := s.plan(req); r.Code != agents.OK {
		return r
	}
	if script := absentScript(s.command); script != "" {
		r := outcome.Of(agents.ErrInstalled, "parameter command: there is no file %s on this node", script)
		r.Absent = script
		return r
	}
	if word := program.ShellOperator(s.command); word != "" {
		return outcome.Of(agents.OK, "parameter command: it is run without a shell, so the program gets %q as an argument; to use shell syntax, write sh -c '…'", word)
	}
	if req.Routine { // the rest connects to the service
		return outcome.OK()
	}
	return outcome.Of(agents.OK, "%s", cmp.Or(a.readyDoubt(ctx, s, req.Elsewhere), a.foreignPidfile(s, req.Elsewhere)))
}

// monitor looks whether the main process lives, and from depth 10 on whether
// it serves.
func (a *Agent) monitor(ctx context.Context, req agents.Request, s settings) agents.Result {
	f, err := a.lookOrClaim(req, s)
	switch {
	case err != nil:
		return outcome.Of(agents.ErrGeneric, "%v", err)
	case !f.alive && len(f.left) > 0:
		return outcome.Of(agents.ErrGeneric, "%s, but its children %v are still running%s", a.epitaph(s.pidfile, f.main), lists.Map(f.left, func(s proc.Stat) int { return s.PID }), a.lastWords(s, f.main))
	case !f.alive && f.main.pid != 0:
		return outcome.Of(agents.NotRunning, "%s%s", a.epitaph(s.pidfile, f.main), a.lastWords(s, f.main))
	case !f.alive:
		return agents.Result{Status: agents.Done, Code: agents.NotRunning}
	case req.CheckLevel() < 10:
		return agents.Result{Status: agents.Done}
	case f.state == 'T' || f.state == 't':
		return outcome.Of(agents.ErrGeneric, "process %d is suspended by a signal or a debugger", f.main.pid)
	}
	if _, err := askReady(ctx, s.ready, nil); err != nil {
		if ctx.Err() != nil {
			return outcome.Cancelled("process %d is running, but fails its readiness check: %v", f.main.pid, err)
		}
		return outcome.Of(agents.ErrGeneric, "process %d is running, but fails its readiness check: %v", f.main.pid, err)
	}
	return agents.Result{Status: agents.Done}
}
