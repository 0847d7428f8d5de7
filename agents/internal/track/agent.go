package track

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/limited"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/internal/check"
)

// Cluster holds the node attributes. An empty value is none.
type Cluster interface {
	Attribute(node, name string) string
	SetAttribute(ctx context.Context, node, name, value string) error
}

// Agent runs the tracked scripts of one node.
type Agent struct {
	dir string
	log hclog.Logger

	mu      sync.Mutex // guards the fields below, and the records
	cluster Cluster
	loops   map[string]*loop // by attribute
	changed chan struct{}    // closed and replaced when a record changes
	closed  bool
}

// New makes an agent that keeps its records in dir, which must not outlast the boot.
func New(dir string, log hclog.Logger) *Agent {
	return &Agent{dir: dir, log: log, loops: map[string]*loop{}, changed: make(chan struct{})}
}

// Join gives the agent its cluster. Without one it only describes itself and judges parameters.
func (a *Agent) Join(c Cluster) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.cluster = c
}

// Close ends the runs. The resources stay started, and keep their results.
func (a *Agent) Close() error {
	a.mu.Lock()
	loops := a.loops
	a.loops, a.closed = nil, true
	a.mu.Unlock()
	for _, l := range loops {
		l.end()
	}
	return nil
}

// Check reports the parameters that are wrong on any node.
func (a *Agent) Check(_ agents.Spec, params map[string]string) (out []agents.Problem) {
	_, problems := check.NewTracked(params)
	for _, p := range problems {
		out = append(out, agents.Problem{Parameter: p.Argument, Text: "parameter " + p.Argument + ": " + p.Text})
	}
	return out
}

// Run carries out one operation.
func (a *Agent) Run(ctx context.Context, req agents.Request) agents.Result {
	return limited.Run(ctx, req, func(ctx context.Context, req agents.Request) agents.Result {
		op := map[agents.Action]func(context.Context, agents.Request) agents.Result{
			agents.Start: a.start, agents.Stop: a.stop, agents.Monitor: a.monitor,
			agents.ValidateAll: func(context.Context, agents.Request) agents.Result { return outcome.OK() },
		}[req.Action]
		if r, refused := outcome.Refusal(ctx, req, "a tracked script", op != nil); refused {
			return r
		}
		if problems := a.Check(req.Agent, req.Params); problems != nil {
			return agents.Refuse(req, problems)
		}
		if attributeOf(req) == "" {
			return outcome.Unnamed()
		}
		return op(ctx, req)
	})
}

// attributeOf is the resource's name without its instance number, which may change while it runs.
func attributeOf(req agents.Request) string {
	name, _, _ := strings.Cut(req.Resource, ":")
	return name
}

func (a *Agent) recordOf(req agents.Request) record {
	return record(filepath.Join(a.dir, url.PathEscape(attributeOf(req))+".json"))
}

func (a *Agent) start(ctx context.Context, req agents.Request) agents.Result {
	a.mu.Lock()
	l, _, _ := a.resume(req)
	a.mu.Unlock()
	if l == nil || !maps.Equal(l.params, req.Params) {
		var err error
		if l, err = a.begin(ctx, req); err != nil {
			return outcome.Of(agents.ErrGeneric, "the tracked script can not be started: %v", err)
		}
	}
	select {
	case <-l.published:
		return outcome.OK()
	case <-ctx.Done():
		return outcome.Cancelled("the cluster has no first result of the tracked script yet")
	}
}

// begin starts a resource anew.
func (a *Agent) begin(ctx context.Context, req agents.Request) (*loop, error) {
	if _, err := a.halt(ctx, req); err != nil {
		return nil, err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.cluster == nil || a.closed {
		return nil, errors.New("no daemon runs it")
	}
	script, _ := check.NewTracked(req.Params)
	if err := a.recordOf(req).write(verdict{Result: script.Initial}); err != nil {
		return nil, err
	}
	l, _, err := a.resume(req)
	return l, err
}

// resume reads the record of a resource, and begins its runs if this daemon has not yet. a.mu is held.
func (a *Agent) resume(req agents.Request) (*loop, verdict, error) {
	v, err := a.recordOf(req).read()
	if err != nil {
		return nil, v, err
	}
	script, problems := check.NewTracked(req.Params)
	if name := attributeOf(req); a.loops[name] == nil && a.cluster != nil && !a.closed && problems == nil {
		a.loops[name] = a.newLoop(req, script, v)
	}
	return a.loops[attributeOf(req)], v, nil
}

// halt removes the record and ends the runs with all that they have started. It reports whether there was a record.
func (a *Agent) halt(ctx context.Context, req agents.Request) (started bool, err error) {
	a.mu.Lock()
	l := a.loops[attributeOf(req)]
	delete(a.loops, attributeOf(req))
	err = os.Remove(string(a.recordOf(req)))
	a.mu.Unlock()
	if l != nil {
		l.end()
	}
	if errors.Is(err, fs.ErrNotExist) {
		return false, a.recordOf(req).family().Kill(ctx)
	}
	return true, errors.Join(err, a.recordOf(req).family().Kill(ctx))
}

// withdrawLimit bounds how long a stop tries to delete the attribute.
const withdrawLimit = 10 * time.Second

// stop succeeds even if the attribute stays: a node without quorum must be able to stop, or it is fenced.
func (a *Agent) stop(ctx context.Context, req agents.Request) agents.Result {
	started, err := a.halt(ctx, req)
	if err != nil {
		return outcome.Of(agents.ErrGeneric, "the tracked script can not be stopped: %v", err)
	}
	a.mu.Lock()
	cluster := a.cluster
	a.mu.Unlock()
	if name := attributeOf(req); cluster != nil && (started || cluster.Attribute(req.Node, name) != "") {
		deadline, _ := ctx.Deadline()
		ctx, cancel := context.WithTimeout(ctx, min(withdrawLimit, time.Until(deadline)/2))
		defer cancel()
		if err := cluster.SetAttribute(ctx, req.Node, name, ""); err != nil {
			a.log.Warn("the result of a stopped script could not be deleted", "resource", name, "error", err)
		}
	}
	return outcome.OK()
}

func (a *Agent) monitor(_ context.Context, req agents.Request) agents.Result {
	a.mu.Lock()
	r := a.look(req)
	a.mu.Unlock()
	return a.recordOf(req).family().Probe(req, r)
}

// look is the monitor's answer. a.mu is held.
func (a *Agent) look(req agents.Request) agents.Result {
	script, _ := check.NewTracked(req.Params)
	switch _, v, err := a.resume(req); {
	case errors.Is(err, fs.ErrNotExist):
		return outcome.Of(agents.NotRunning, "")
	case err != nil:
		return outcome.Of(agents.ErrGeneric, "the record of the tracked script can not be read: %v", err)
	case script.Reports && v.Why != "":
		return outcome.Of(agents.Degraded, "the tracked script fails: %s", v.Why)
	}
	return outcome.OK()
}

// Watch tells when the monitor's code changes, and at once if it is not "ok".
func (a *Agent) Watch(ctx context.Context, req agents.Request, emit func(agents.Event)) error {
	for told := agents.OK; ctx.Err() == nil; {
		a.mu.Lock()
		now, changed := a.look(req), a.changed
		a.mu.Unlock()
		if now.Code != told || now.Code == agents.NotRunning {
			told = now.Code
			emit(agents.NewEvent(req.Resource, "%s", cmp.Or(now.Reason, "the tracked script is "+now.Code.String())))
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return nil
}
