package executor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// guarded is an agent whose service takes the password of its start.
type guarded struct {
	password   string
	reloadable bool
	tried      []string
}

func (g *guarded) Metadata(context.Context, agents.Spec) (*agents.Metadata, error) {
	return &agents.Metadata{Parameters: []agents.Parameter{{Name: "login", Reloadable: g.reloadable}}}, nil
}

func (g *guarded) Run(_ context.Context, req agents.Request) agents.Result {
	given := req.Params["login"]
	g.tried = append(g.tried, given)
	if req.Action == agents.Start {
		g.password = given
	}
	if given != g.password {
		return agents.Result{Status: agents.Done, Code: agents.ErrGeneric, Reason: given + " was refused"}
	}
	return agents.Result{Status: agents.Done}
}

// A resource is started with the secret "old". Then the file, and perhaps the service's own password,
// is changed and the daemon restarted.
func TestASecretChangesUnderARunningResource(t *testing.T) {
	for name, c := range map[string]struct {
		file, service string
		reloadable    bool
		want          string // of a monitor and a stop: the values tried, the code and the reason
	}{
		"a typo in the file":  {"typo", "old", false, "[old] 190 the secret pw has changed since the resource started: the new value takes effect at the next start; [old] 0 "},
		"the file is removed": {"", "old", false, "[old] 190 a restart on this node would fail: parameter login: this node has no secret pw; [old] 0 "},
		"a rotation":          {"new", "new", false, "[old new] 0 ; [new] 0 "},
		"the agent takes it":  {"new", "new", true, "[new] 0 ; [new] 0 "},
		"a typo that it took": {"typo", "old", true, "[typo old] 190 the secret pw has changed since the resource started: the new value takes effect at the next start; [typo old] 0 "},
		"nothing works":       {"new", "other", false, "[old new] 1 *** was refused; [old new] 1 *** was refused"},
	} {
		synctest.Test(t, func(t *testing.T) {
			dir, service, secrets := t.TempDir(), &guarded{reloadable: c.reloadable}, map[string]string{"pw": "old"}
			n := restart(t, newNode(t, 1, fake.New(), state.New()), dir, service, secrets)
			do := func(task string, interval int64) string {
				op := &state.Operation{Action: policy.Action{Task: task, IntervalMS: interval, HistoryID: "db", Params: map[string]string{"login": "secret:pw"}}}
				service.tried = nil
				res := n.exec.run(t.Context(), n.exec.before(op))
				n.exec.afterwards(op, res)
				return fmt.Sprint(service.tried, " ", int(res.Code), " ", res.Reason)
			}
			do(policy.TaskStart, 0)
			n.exec.Close()
			if service.password, secrets["pw"] = c.service, c.file; c.file == "" {
				delete(secrets, "pw")
			}
			n = restart(t, n, dir, service, secrets)
			got := do(policy.TaskMonitor, 10000) + "; " + do(policy.TaskStop, 0)
			if got != c.want {
				t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
			}
			if left, _ := os.ReadDir(dir); strings.HasSuffix(got, " 0 ") && len(left) > 0 {
				t.Errorf("%s: the stop left %v", name, left)
			}
		})
	}
}

// An older daemon kept no values. Without one, the agent's "not running" would prove nothing.
func TestAnAgentIsNotAskedWithoutItsSecret(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		service := &guarded{}
		n := restart(t, newNode(t, 1, fake.New(), state.New()), "", service, nil)
		n.exec.runs["db"] = Run{}
		for task, want := range map[string]agents.Code{policy.TaskMonitor: agents.Degraded, policy.TaskStop: agents.ErrGeneric} {
			res := n.exec.run(t.Context(), &state.Operation{Action: policy.Action{Task: task, HistoryID: "db", Params: map[string]string{"login": "secret:pw"}}})
			if res.Code != want || service.tried != nil {
				t.Errorf("%s: %v, and the agent was given %q", task, res, service.tried)
			}
		}
	})
}

// Fencing reads the file, so a device without it protects nothing. The failure ends with its cause.
func TestAFenceDeviceFailsWithoutItsSecret(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var there, cleared atomic.Bool
		there.Store(true)
		e := New(Config{
			Logger: hclog.NewNullLogger(), Agents: func(agents.Spec) (agents.Agent, error) { return &guarded{password: "pw"}, nil },
			Regained: func(context.Context, string, string) { cleared.Store(true) },
			Secret: func(string) (string, error) {
				return "pw", map[bool]error{false: errors.New("no secret pw")}[there.Load()]
			},
		})
		defer e.Close()
		op := &state.Operation{Class: "stonith", Action: policy.Action{Task: policy.TaskStart, HistoryID: "ipmi", Params: map[string]string{"login": "secret:pw"}}}
		e.run(t.Context(), e.before(op))
		there.Store(false)
		op.Action.Task, op.Action.IntervalMS = policy.TaskMonitor, 5000
		res := e.run(t.Context(), op)
		e.regain(op, "monitor_5000", res, false)
		time.Sleep(time.Minute) // virtual
		if res.Code != agents.ErrInstalled || cleared.Load() {
			t.Fatalf("without the secret: %v; cleared: %v", res, cleared.Load())
		}
		there.Store(true)
		time.Sleep(2 * time.Second)
		if !cleared.Load() {
			t.Error("the failure stays although the secret is back")
		}
	})
}

func TestAPasswordInsideAParameterIsNotRepeated(t *testing.T) {
	e := New(Config{Logger: hclog.NewNullLogger(), Agents: func(agents.Spec) (agents.Agent, error) { return &guarded{}, nil }})
	defer e.Close()
	params := map[string]string{"login": "tiger lion 8080", "environment": "PORT=8080 DB_PASSWORD=tiger", "command": "app --db=pg://app:lion@db/"}
	res := e.run(t.Context(), &state.Operation{Action: policy.Action{Task: policy.TaskStop, Params: params}})
	if want := "*** *** 8080 was refused"; res.Reason != want {
		t.Errorf("got %q, want %q", res.Reason, want)
	}
}

// "Not configured" stops a resource on all nodes, and the secret that it may be about is this node's.
func TestAMalformedSecretIsItsNodesFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for value, want := range map[string]agents.Code{"secret:pw": agents.ErrInstalled, "as text": agents.ErrConfigured} {
			agent := fake.New()
			agent.Script("a", agents.Start, fake.Answer{Code: agents.ErrConfigured})
			start := policy.Action{Task: policy.TaskStart, HistoryID: "a", Params: map[string]string{"environment": value}}
			if res := newNode(t, 1, agent, state.New()).exec.run(t.Context(), &state.Operation{Action: start}); res.Code != want {
				t.Errorf("environment = %q: %v", value, res)
			}
		}
	})
}
