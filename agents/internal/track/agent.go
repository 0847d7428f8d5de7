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
	"github.com/holdfast-ha/holdfast/internal/notify"
)

// Cluster holds the node attributes. An empty value is none.
type Cluster interface {
	Attribute(node, name string) string
	SetAttribute(ctx context.Context, node, name, value string) error
	// RenameAttribute gives an attribute another name on all nodes that have it, at once.
	RenameAttribute(ctx context.Context, from, to string) error
}

// Agent runs the tracked scripts and pings of one node.
type Agent struct {
	dir     string
	secrets check.Secrets
	log     hclog.Logger

	mu      sync.Mutex // guards the fields below, and the records
	cluster Cluster
	loops   map[string]*loop       // by resource
	kept    map[string]*time.Timer // by attribute; see keepAwhile
	changed notify.Broadcast       // closed and replaced when a record changes
	closed  bool
}

// New makes an agent that keeps its records in dir, which must not outlast the boot.
func New(dir string, secrets check.Secrets, log hclog.Logger) *Agent {
	return &Agent{dir: dir, secrets: secrets, log: log, loops: map[string]*loop{}, kept: map[string]*time.Timer{}}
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
	for attribute := range a.kept {
		a.claim(attribute)
	}
	a.mu.Unlock()
	for _, l := range loops {
		l.end()
	}
	return nil
}

// Check reports the parameters that are wrong on any node.
func (a *Agent) Check(spec agents.Spec, params map[string]string) []agents.Problem {
	_, problems := a.testOf(agents.Request{Agent: spec, Params: params})
	return problems
}

// Run carries out one operation.
func (a *Agent) Run(ctx context.Context, req agents.Request) agents.Result {
	return limited.Run(ctx, req, func(ctx context.Context, req agents.Request) agents.Result {
		op := map[agents.Action]func(context.Context, agents.Request) agents.Result{
			agents.Start: a.start, agents.Stop: a.stop, agents.Monitor: a.monitor,
			agents.ValidateAll: func(context.Context, agents.Request) agents.Result { return outcome.OK() },
		}[req.Action]
		if r, refused := outcome.Refusal(ctx, req, "a tracked check", op != nil); refused {
			return r
		}
		if problems := a.Check(req.Agent, req.Params); problems != nil {
			return agents.Refuse(req, problems)
		}
		if nameOf(req) == "" {
			return outcome.Unnamed()
		}
		return op(ctx, req)
	})
}

// nameOf is the resource's name without its instance number, which may change while it runs.
func nameOf(req agents.Request) string {
	name, _, _ := strings.Cut(req.Resource, ":")
	return name
}

func (a *Agent) recordOf(req agents.Request) record {
	return record(filepath.Join(a.dir, url.PathEscape(nameOf(req))+".json"))
}

func (a *Agent) start(ctx context.Context, req agents.Request) agents.Result {
	a.mu.Lock()
	l, _, _ := a.resume(req)
	a.mu.Unlock()
	if l == nil || !maps.Equal(l.params, req.Params) {
		var err error
		if l, err = a.begin(ctx, req); err != nil {
			return outcome.Of(agents.ErrGeneric, "cannot start the tracked check: %v", err)
		}
	}
	select {
	case <-l.published:
		return outcome.OK()
	case <-ctx.Done():
		return outcome.Cancelled("the tracked check has not reported its first result yet")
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
		return nil, errors.New("the tracked check is not being run by the cluster daemon")
	}
	t, _ := a.testOf(req)
	if a.claim(t.attribute) && t.initial != "" {
		t.initial = a.cluster.Attribute(req.Node, t.attribute)
	}
	if err := a.recordOf(req).write(verdict{Result: t.initial}); err != nil {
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
	t, problems := a.testOf(req)
	if name := nameOf(req); a.loops[name] == nil && a.cluster != nil && !a.closed && problems == nil {
		a.loops[name] = a.newLoop(req, t, v)
	}
	return a.loops[nameOf(req)], v, nil
}

// halt removes the record and ends the runs with all that they have started. It reports whether there was a record.
func (a *Agent) halt(ctx context.Context, req agents.Request) (started bool, err error) {
	a.mu.Lock()
	l := a.loops[nameOf(req)]
	delete(a.loops, nameOf(req))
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

const (
	withdrawLimit = 10 * time.Second // how long a stop tries to delete the attribute
	keepLimit     = time.Minute      // how long a result outlasts a stop that a start was to follow
)

// stop succeeds even if the attribute stays: a node without quorum must be able to stop, or it is fenced.
func (a *Agent) stop(ctx context.Context, req agents.Request) agents.Result {
	t, _ := a.testOf(req)
	a.mu.Lock()
	cluster := a.cluster
	if l := a.loops[nameOf(req)]; l != nil {
		t.attribute = l.attribute // the parameter may have changed
	}
	a.mu.Unlock()
	started, err := a.halt(ctx, req)
	switch {
	case err != nil:
		return outcome.Of(agents.ErrGeneric, "cannot stop the tracked check: %v", err)
	case cluster == nil || !started && cluster.Attribute(req.Node, t.attribute) == "":
	case req.Returns:
		a.keepAwhile(cluster, req.Node, t.attribute)
	default:
		deadline, _ := ctx.Deadline()
		a.withdraw(ctx, cluster, req.Node, t.attribute, min(withdrawLimit, time.Until(deadline)/2))
	}
	return outcome.OK()
}

// keepAwhile leaves a result in force across a restart, and withdraws it if the start does not come.
func (a *Agent) keepAwhile(cluster Cluster, node, attribute string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.claim(attribute); !a.closed {
		a.kept[attribute] = time.AfterFunc(keepLimit, func() { a.withdraw(context.Background(), cluster, node, attribute, withdrawLimit) })
	}
}

// claim ends the wait of a kept result, and reports whether that is still in force. a.mu is held.
func (a *Agent) claim(attribute string) bool {
	timer := a.kept[attribute]
	delete(a.kept, attribute)
	return timer != nil && timer.Stop()
}

func (a *Agent) withdraw(ctx context.Context, cluster Cluster, node, attribute string, limit time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var err error
	if cluster.Attribute(node, waiting(attribute)) != "" {
		err = cluster.SetAttribute(ctx, node, waiting(attribute), "")
	}
	if err = errors.Join(err, cluster.SetAttribute(ctx, node, attribute, "")); err != nil {
		a.log.Warn("cannot delete the result of a stopped tracked check", "attribute", attribute, "error", err)
	}
}

func (a *Agent) monitor(_ context.Context, req agents.Request) agents.Result {
	a.mu.Lock()
	r := a.look(req)
	a.mu.Unlock()
	return outcome.Probe(a.recordOf(req).family(), req, r)
}

// look is the monitor's answer. a.mu is held.
func (a *Agent) look(req agents.Request) agents.Result {
	_, v, err := a.resume(req)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return outcome.Of(agents.NotRunning, "")
	case err != nil:
		return outcome.Of(agents.ErrGeneric, "cannot read the saved state of the tracked check: %v", err)
	}
	t, _ := a.testOf(req)
	return t.judge(v)
}

// Watch tells when the monitor's code changes, and at once if it is not "ok".
func (a *Agent) Watch(ctx context.Context, req agents.Request, emit func(agents.Event)) error {
	for told := agents.OK; ctx.Err() == nil; {
		a.mu.Lock()
		now, changed := a.look(req), a.changed.Next()
		a.mu.Unlock()
		if now.Code != told || now.Code == agents.NotRunning {
			told = now.Code
			emit(agents.NewEvent(req.Resource, "%s", cmp.Or(now.Reason, "the tracked check is "+now.Code.String())))
		}
		_ = notify.Wait(ctx, changed) // the loop ends with ctx
	}
	return nil
}
