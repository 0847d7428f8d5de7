package executor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/state"
	fenceagent "github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/internal/secretive"
	"github.com/holdfast-ha/holdfast/policy"
)

// The file of a secret can be changed or removed while its resource runs, by mistake or to rotate
// a password. The executor can not tell which.
//
// Invariants:
//
//   - A resource that may be running is monitored and stopped with the values that it was started
//     with. The present values are tried only if those fail, and are kept if they work.
//   - Its agent is never called without a secret: it might look in the wrong place, and report a
//     running resource as stopped.

// secretValues are the values of secrets, by name.
type secretValues map[string]string

// present reads the secrets that an action's parameters refer to. The error is about the first
// one that is missing.
func (e *Executor) present(a *policy.Action) (secretValues, error) {
	values := secretValues{}
	var missing error
	for _, param := range slices.Sorted(maps.Keys(a.Params)) {
		_, name, isRef := secretref.Parse(a.Params[param])
		if !isRef {
			continue
		}
		value, err := "", errors.New("this node has no secrets")
		if e.cfg.Secret != nil {
			value, err = e.cfg.Secret(name)
		}
		if err == nil {
			values[name] = value
		} else if missing == nil {
			missing = fmt.Errorf("parameter %s: %w", param, err)
		}
	}
	return values, missing
}

// over returns v, completed by the values of base that it lacks.
func (v secretValues) over(base secretValues) secretValues {
	out := secretValues{}
	maps.Copy(out, base)
	maps.Copy(out, v)
	return out
}

// reveal replaces references by values, and leaves out a parameter whose secret has none.
func (v secretValues) reveal(a *policy.Action) (params map[string]string, complete bool) {
	params, complete = make(map[string]string, len(a.Params)), true
	for param, value := range a.Params {
		text, name, isRef := secretref.Parse(value)
		if isRef {
			var known bool
			if text, known = v[name]; !known {
				complete = false
				continue
			}
		}
		params[param] = text
	}
	return params, complete
}

// askWithSecrets calls the agent with the right values of the operation's secrets, and takes them
// out of what it says.
func (e *Executor) askWithSecrets(ctx context.Context, agent agents.Agent, op *state.Operation) agents.Result {
	a := &op.Action
	e.awaitDelivery(ctx, a)
	now, missing := e.present(a)
	e.mu.Lock()
	_, mayRun := e.runs[a.HistoryID]
	held, needed := e.held[a.HistoryID], e.runs.NeedsSecrets(a)
	e.mu.Unlock()
	var res agents.Result
	switch {
	case missing != nil && op.Class == "stonith" && a.Task == policy.TaskMonitor: // fencing reads the file, so the device protects nothing
		res = lacking(missing)
	case mayRun && (len(now) > 0 || missing != nil) && (!needed || a.Task == policy.TaskPromote):
		res = e.askRunning(ctx, agent, op, held, now, missing)
	case needed && missing != nil:
		res = lacking(missing)
	case a.Task == policy.TaskStart || a.Task == policy.TaskMigrateFrom: // also one that fails may leave something to stop
		e.hold(a.HistoryID, now)
		fallthrough
	default:
		if res = agent.Run(ctx, e.request(op, now)); needed && succeeded(a, res) {
			e.hold(a.HistoryID, now)
		}
	}
	if res.Code == agents.ErrConfigured && len(now) > 0 {
		res.Code = agents.ErrInstalled // a secret is a file of this node, and the other nodes' may be right
	}
	hidden := slices.Concat(slices.Collect(maps.Values(now)), slices.Collect(maps.Values(held)))
	for param, value := range a.Params {
		if text, _, _ := secretref.Parse(value); fenceagent.Secret(param) {
			hidden = append(hidden, text)
		} else {
			hidden = append(hidden, secretive.Inside(text)...)
		}
	}
	if e.cfg.Sensitive != nil && (res.Reason != "" || res.Output != "") {
		hidden = append(hidden, e.cfg.Sensitive(a.Params)...)
	}
	res.Reason, res.Output = fenceagent.Hide(hidden, res.Reason), fenceagent.Hide(hidden, res.Output)
	return res
}

// awaitDelivery delays an action that needs a secret or unit which the cluster has yet to install on this node. The change that
// sets a secret may also order probes. The node reports its delivery within seconds, even if that fails.
func (e *Executor) awaitDelivery(ctx context.Context, a *policy.Action) {
	for limit := time.After(time.Duration(a.TimeoutMS) * time.Millisecond); ; {
		e.mu.Lock()
		due := e.state != nil && e.state.FilesBehind(e.cfg.Node) && e.runs.NeedsSecrets(a)
		e.mu.Unlock()
		if !due {
			return
		}
		if _, missing := e.present(a); missing == nil && !e.probesManagedUnit(a) {
			return
		}
		select {
		case <-time.After(20 * time.Millisecond):
		case <-limit:
			return
		case <-ctx.Done():
			return
		}
	}
}

// lacking is the result for a missing secret. The failure is cleared when the secret is there.
func lacking(missing error) agents.Result {
	return agents.Result{Status: agents.Done, Code: agents.ErrInstalled, Reason: missing.Error(), Lacks: true}
}

// awaitSecrets returns true when this node has all secrets of an action, or false when ctx ends.
func (e *Executor) awaitSecrets(ctx context.Context, a *policy.Action) bool {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		if _, missing := e.present(a); missing == nil {
			return true
		}
		if notify.Wait(ctx, tick.C) != nil {
			return false
		}
	}
}

// askRunning is askWithSecrets for a resource that may be running.
func (e *Executor) askRunning(ctx context.Context, agent agents.Agent, op *state.Operation, held, now secretValues, missing error) agents.Result {
	a := &op.Action
	first, other := changeable(ctx, agent, op, held, now).over(held.over(now)), now.over(held)
	if maps.Equal(first, other) && op.Class != "stonith" {
		other = held.over(now)
	}
	if _, complete := first.reveal(a); !complete { // an older daemon started it, and the file is gone
		code := agents.ErrGeneric
		if a.Task == policy.TaskMonitor {
			code = degraded(agents.Code(a.ExpectedRC))
		}
		return agents.Result{Status: agents.Done, Code: code, Reason: "cannot run the resource's agent: " + missing.Error()}
	}
	req, began := e.request(op, first), time.Now()
	res := agent.Run(ctx, req)
	if left := req.Timeout - time.Since(began); !succeeded(a, res) && !maps.Equal(first, other) && left > 0 && ctx.Err() == nil {
		req = e.request(op, other)
		req.Timeout = left
		if second := agent.Run(ctx, req); succeeded(a, second) {
			res, first = second, other
		}
	}
	if !succeeded(a, res) {
		return res
	}
	e.hold(a.HistoryID, first)
	if a.IntervalMS == 0 || res.Code != res.Code.Healthy() {
		return res
	}
	for _, name := range slices.Sorted(maps.Keys(now)) {
		if first[name] != now[name] {
			res.Code, res.Reason = degraded(res.Code), fmt.Sprintf("the secret %s has changed since the resource started: the new value takes effect at the next start", name)
		}
	}
	if missing != nil {
		res.Code, res.Reason = degraded(res.Code), "a restart on this node would fail: "+missing.Error()
	}
	return res
}

// changeable returns the changed values that take effect at once: those of parameters that the
// agent can reload, the passwords of built-in agents, and those of a fence device, which fencing
// reads anew each time.
func changeable(ctx context.Context, agent agents.Agent, op *state.Operation, held, now secretValues) secretValues {
	if op.Class == "stonith" || maps.Equal(held, now) {
		return now
	}
	out := secretValues{}
	m, err := agent.Metadata(ctx, specOf(op))
	if err != nil {
		return out
	}
	for _, p := range m.Parameters {
		_, name, _ := secretref.Parse(op.Action.Params[p.Name])
		if value, there := now[name]; there && (p.Reloadable || p.Secret && op.Class == agents.BuiltIn) {
			out[name] = value
		}
	}
	return out
}

// succeeded reports whether an operation went well; a monitor has to find the resource running.
func succeeded(a *policy.Action, res agents.Result) bool {
	return res.Status == agents.Done && (res.Code == agents.OK || a.Task == policy.TaskMonitor && runs(int64(res.Code)))
}

// runningRequest is the request for a watch or a wait: with the secrets that the resource runs with.
// e.mu is held.
func (e *Executor) runningRequest(op *state.Operation) agents.Request {
	now, _ := e.present(&op.Action) // a parameter without its secret is left out
	return e.request(op, e.held[op.Action.HistoryID].over(now))
}

// secretsKind ends the name of a file with the secrets that a resource runs with. The next daemon
// needs them to stop it. The directory is in memory, only root can read it, and it ends with the
// boot.
const secretsKind = ".secrets"

// hold notes the secrets that a resource runs with.
func (e *Executor) hold(name string, values secretValues) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.keepSecrets(name, values)
}

// keepSecrets is hold with e.mu held. Without values it forgets them.
func (e *Executor) keepSecrets(name string, values secretValues) {
	if maps.Equal(e.held[name], values) {
		return
	}
	var content any
	if delete(e.held, name); len(values) > 0 {
		e.held[name] = values
		exact := map[string][]byte{} // a key need not be UTF-8
		for secret, value := range values {
			exact[secret] = []byte(value)
		}
		content = exact
	}
	if e.cfg.RunDir == "" {
		return
	}
	if err := writeKept(e.cfg.RunDir, name, secretsKind, content); err != nil {
		e.cfg.Logger.Warn("cannot save this resource's current secrets for the next daemon start", "resource", name, "error", err)
	}
}

// readSecrets reads what earlier daemons of this boot have kept.
func readSecrets(dir string, runs Runs) map[string]secretValues {
	held := map[string]secretValues{}
	for name := range runs {
		var exact map[string][]byte
		if text, err := os.ReadFile(keptPath(dir, name, secretsKind)); err != nil || json.Unmarshal(text, &exact) != nil {
			continue
		}
		held[name] = secretValues{}
		for secret, value := range exact {
			held[name][secret] = string(value)
		}
	}
	return held
}
