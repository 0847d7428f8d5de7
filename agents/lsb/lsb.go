package lsb

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/params"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Runner runs a program as agents are run: bounded in time, and with its last words as the
// reason. The class "ocf" is one.
type Runner interface {
	Exec(ctx context.Context, req agents.Request, path, argument string) agents.Result
}

// Agent runs the init scripts of a folder.
type Agent struct {
	dir string
	run Runner
}

var (
	_ agents.Agent = (*Agent)(nil)
	_ agents.Owner = (*Agent)(nil)
)

// New makes the class; dir is normally /etc/init.d.
func New(dir string, run Runner) *Agent { return &Agent{dir: dir, run: run} }

// List is every init script on this node.
func (a *Agent) List() []agents.Spec {
	entries, _ := os.ReadDir(a.dir) // no folder: no scripts
	var specs []agents.Spec
	for _, e := range entries {
		if _, err := a.script(e.Name()); err == nil {
			specs = append(specs, agents.Spec{Class: "lsb", Type: e.Name()})
		}
	}
	return specs
}

// Owns is the service, which an init script and a unit of the same name have in common.
func (a *Agent) Owns(spec agents.Spec, _ map[string]string) []agents.Possession {
	return []agents.Possession{{Thing: "systemd unit " + filepath.Base(spec.Type) + ".service"}}
}

// script finds an init script. One that is installed elsewhere is named by its whole path.
func (a *Agent) script(name string) (string, error) {
	path := filepath.Join(a.dir, name)
	switch {
	case filepath.IsAbs(name):
		path = name
	case name == "" || name[0] == '.' || strings.ContainsAny(name, "/\x00"):
		return "", fmt.Errorf("%q is not a valid init script name", name)
	}
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("there is no init script %s", path)
	case err != nil:
		return "", fmt.Errorf("init script: %w", err)
	case !info.Mode().IsRegular() || info.Mode()&0o111 == 0:
		return "", fmt.Errorf("%s is not an executable file", path)
	}
	return path, nil
}

// Run calls the script, and a second time to see that a stop has ended the service.
func (a *Agent) Run(ctx context.Context, req agents.Request) agents.Result {
	began := time.Now()
	return a.answer(ctx, req).During(began, time.Now())
}

func (a *Agent) answer(ctx context.Context, req agents.Request) agents.Result {
	if req.Timeout <= 0 {
		return agents.Result{Status: agents.Failed, Code: agents.ErrArgs, Reason: fmt.Sprintf("timeout %s is not positive; give the operation a timeout", req.Timeout)}
	}
	path, err := a.script(req.Agent.Type)
	if err != nil {
		names := lists.Map(a.List(), func(s agents.Spec) string { return s.Type })
		return agents.Result{Status: agents.NotInstalled, Code: agents.ErrInstalled, Reason: err.Error() + params.Meant(req.Agent.Type, names)}
	}
	limited, cancel := context.WithTimeout(ctx, req.Timeout)
	defer cancel()
	switch req.Action {
	case agents.ValidateAll:
		return agents.Result{Status: agents.Done}
	case agents.Monitor:
		return judge(a.run.Exec(ctx, req, path, "status"))
	case agents.Start:
		return a.run.Exec(ctx, req, path, "start")
	case agents.Stop:
		r := a.run.Exec(ctx, req, path, "stop")
		if isBroken(r) {
			return broken(r)
		}
		if r.Status == agents.Done && r.Code == agents.ErrGeneric && a.saysNotRunning(limited, req, path) {
			return agents.Result{Status: agents.Done} // many scripts fail to stop what has died
		}
		if r.Status != agents.Done || r.Code != agents.OK && r.Code != agents.NotRunning {
			return r
		}
		return a.ended(limited, ctx, req, path)
	}
	return agents.Result{
		Status: agents.NotSupported, Code: agents.ErrUnsupported, Reason: fmt.Sprintf("an init script has no action %q", req.Action),
	}
}

// saysNotRunning is whether a script has a status, and that is "not running". A broken script
// exits with 1 or 2 whatever runs. One without a status may exit with 3, as it does for any action
// that it does not know, so the script must name the action where the shell chooses by it.
func (a *Agent) saysNotRunning(ctx context.Context, req agents.Request, path string) bool {
	text, err := os.ReadFile(path)
	if err != nil || !statusAction().Match(text) {
		return false
	}
	r := a.run.Exec(ctx, req, path, "status")
	return r.Status == agents.Done && r.Code == 3
}

// statusAction matches "status" as a pattern of a case statement, in a comparison with the first argument, or the helper of sysvinit-utils that has one.
var statusAction = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?m)^(?:[^#\n]*(?:\bin|;;)[ \t])?[ \t]*\(?(?:[\w"'-]+[ \t]*\|[ \t]*)*["']?status["']?[ \t]*[|)]|^[^#\n]*\$\{?1\}?"? ==? ["']?status\b|^[^#\n]*/lib/init/init-d-script\b|\A#!.*/init-d-script\b`)
})

// shellError matches what dash and bash say when they give a script up: it or a file that it reads in is malformed or missing.
var shellError = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?im)^\S+: (?:line )?\d+: (?:\.: |/etc/\S+: |.*(?:syntax error|unexpected EOF|not set|unbound variable|bad substitution))`)
})

// isBroken reports whether the shell has ended a script. Its codes for that, 1 and 2, are also those of a dead service.
//
// Invariant: such an exit never counts as "not running".
func isBroken(r agents.Result) bool {
	return r.Status == agents.Done && (r.Code == 1 || r.Code == 2) && shellError().MatchString(r.Reason+"\n"+r.Output)
}

func broken(r agents.Result) agents.Result {
	r.Code, r.Reason = agents.ErrInstalled, "the script is broken: "+r.Reason
	return r
}

// judge turns the answer to "status" into a monitor's.
func judge(r agents.Result) agents.Result {
	if r.Status != agents.Done {
		return r
	}
	if isBroken(r) {
		return broken(r)
	}
	switch r.Code {
	case 0:
	case 1, 2, 3: // dead with a pid file, dead with a lock, not running
		r.Code, r.Reason = agents.NotRunning, ""
	default:
		r.Code, r.Reason = agents.ErrGeneric, fmt.Sprintf("the script reports an unknown status (code %d): %s", r.Code, r.Reason)
	}
	return r
}

// pause is between two looks at a service that is about to end.
const pause = 200 * time.Millisecond

// ended waits until nothing runs any more: what still does would run twice when another node
// starts it.
func (a *Agent) ended(limited, caller context.Context, req agents.Request, path string) agents.Result {
	tick := time.NewTicker(pause)
	defer tick.Stop()
	for {
		r := judge(a.run.Exec(limited, req, path, "status"))
		if r.Status == agents.Done && r.Code == agents.NotRunning {
			r.Code = agents.OK
			return r
		}
		if r.Status == agents.Done && r.Code != agents.OK {
			return r
		}
		select {
		case <-tick.C:
			continue
		case <-limited.Done():
		}
		r.Status, r.Code, r.Reason = agents.TimedOut, agents.ErrGeneric, fmt.Sprintf("%s stop reported success, but the service is still running after %s", path, req.Timeout)
		if caller.Err() != nil {
			r.Status = agents.Cancelled
		}
		return r
	}
}
