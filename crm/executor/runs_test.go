package executor

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// asked is an operation with its answer, and what the log is told of it.
type asked struct {
	task   string
	answer agents.Code
	told   int64
	never  bool
}

// TestAStopOfWhatNeverRan: a stop that cannot be made is a success where this boot
// never started the resource, and a failure wherever something may run.
func TestAStopOfWhatNeverRan(t *testing.T) {
	start, stop, monitor := policy.TaskStart, policy.TaskStop, policy.TaskMonitor
	for story, ops := range map[string][]asked{
		"a typo, found by the probe":            {{monitor, 6, 5, false}, {stop, 6, 0, false}},
		"a typo, found by the start":            {{monitor, 7, 7, false}, {start, 6, 6, false}, {stop, 6, 0, false}},
		"nobody may look":                       {{monitor, 4, 5, false}, {stop, 4, 4, true}},
		"it runs, and its configuration breaks": {{start, 0, 0, false}, {monitor, 6, 6, false}},
		"it runs, and its program is upgraded":  {{start, 0, 0, false}, {monitor, 5, 1, false}, {monitor, 0, 0, false}, {stop, 0, 0, false}},
		"a program is missing":                  {{monitor, 5, 5, false}, {stop, 5, 0, false}},
		"it never ran and its stop just fails":  {{monitor, 1, 1, false}, {stop, 1, 1, true}},
		"a start that failed half way":          {{start, 1, 1, false}, {stop, 6, 6, false}},
		"a start again after a refused one":     {{start, 6, 6, false}, {start, 0, 0, false}, {stop, 6, 6, false}},
		"it runs, and its parameters are gone":  {{start, 0, 0, false}, {stop, 6, 6, false}},
		"a refused start of what ran before":    {{start, 0, 0, false}, {start, 6, 6, false}, {stop, 6, 6, false}},
		"somebody else has started it":          {{monitor, 0, 0, false}, {stop, 5, 5, false}},
		"somebody else has promoted it":         {{monitor, 8, 8, false}, {stop, 1, 1, false}},
		"a failed stop, and the program is off": {{start, 0, 0, false}, {stop, 1, 1, false}, {stop, 5, 5, false}},
		"a stop that leaves it degraded":        {{start, 0, 0, false}, {stop, 190, 1, false}, {stop, 191, 1, false}},
		"somebody has stopped it":               {{start, 0, 0, false}, {monitor, 7, 7, false}, {start, 6, 6, false}, {stop, 6, 0, false}},
		"stopped before":                        {{start, 0, 0, false}, {stop, 0, 0, false}, {stop, 6, 0, false}},
	} {
		runs := Runs{}
		for i, o := range ops {
			op := &state.Operation{Action: policy.Action{Task: o.task, HistoryID: "a"}}
			rec := runs.After(runs.Before(op), agents.Result{Status: agents.Done, Code: o.answer})
			if rec.RC != o.told || rec.NeverRan != o.never {
				t.Errorf("%s, step %d: %s answers %d, the log is told %d (never ran: %v), want %d (%v)", story, i+1, o.task, o.answer, rec.RC, rec.NeverRan, o.told, o.never)
			}
		}
	}
}

func TestAStopTakesDownWhatWasStarted(t *testing.T) {
	runs := Runs{}
	op := func(task, ip string) *state.Operation {
		return &state.Operation{Action: policy.Action{Task: task, HistoryID: "a", Params: map[string]string{"ip": ip}}}
	}
	do := func(o *state.Operation, code agents.Code) string {
		o = runs.Before(o)
		runs.After(o, agents.Result{Status: agents.Done, Code: code})
		return o.Action.Params["ip"]
	}
	do(op(policy.TaskStart, "10.0.0.1"), agents.OK)
	order := op(policy.TaskStop, "10.0.0.2")
	for range 2 { // the first one fails, and its repetition is for the same address
		if ip := do(order, agents.ErrGeneric); ip != "10.0.0.1" {
			t.Fatalf("the stop is for %s", ip)
		}
	}
	if order.Action.Params["ip"] != "10.0.0.2" {
		t.Fatal("the order itself was changed")
	}
	do(order, agents.OK)
	if ip := do(order, agents.OK); ip != "10.0.0.2" {
		t.Fatalf("after it was stopped, the stop is for %s", ip)
	}
	do(op(policy.TaskStart, "10.0.0.3"), agents.OK)
	do(op(policy.TaskReload, "10.0.0.4"), agents.OK)
	if ip := do(order, agents.OK); ip != "10.0.0.4" {
		t.Fatalf("after a reload the stop is for %s", ip)
	}
	do(&state.Operation{Action: policy.Action{Task: policy.TaskStart, HistoryID: "a"}}, agents.OK)
	if ip := do(order, agents.OK); ip != "" {
		t.Fatalf("it was started without an address, and the stop is for %s", ip)
	}
}

// restart makes a daemon that follows another one in the same boot, or not.
func restart(t *testing.T, n *node, dir string, agent agents.Agent, secrets map[string]string) *node {
	next := &node{t: t, agent: n.agent, s: n.s, index: n.index}
	next.exec = New(Config{
		Node: "n1", Incarnation: 2, Report: next.report, Logger: hclog.NewNullLogger(), RunDir: dir,
		Agents: func(agents.Spec) (agents.Agent, error) { return agent, nil },
		Secret: func(name string) (string, error) {
			if v, ok := secrets[name]; ok {
				return v, nil
			}
			return "", errors.New("this node has no secret " + name)
		},
	})
	t.Cleanup(next.exec.Close)
	next.apply(state.Command{Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 2}})
	next.sync()
	return next
}

// The history may be cleaned up while something runs; the boot remembers.
func TestRunsOutliveTheDaemonAndTheHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		n := newNode(t, 1, fake.New(), state.New())
		n.exec.cfg.RunDir = dir
		n.agent.Script("a", agents.Start, fake.Answer{Code: agents.ErrGeneric})
		n.order("a", policy.TaskStart, 0, 0)
		n.want("a rc 1")
		n.exec.Close()
		n.apply(state.Command{Cleanup: &state.Cleanup{Resource: "a", Forget: true}})

		next := restart(t, n, dir, n.agent, nil)
		next.agent.Script("a", agents.Stop, fake.Answer{Code: agents.ErrConfigured})
		next.order("a", policy.TaskStop, 0, 0)
		next.want("a rc 6")
		next.order("a", policy.TaskStop, 0, 0)
		next.want("a rc 6", "a rc 0")
		next.exec.Close()
		if runs, err := readRuns(dir); err != nil || len(runs) != 0 {
			t.Fatalf("after a stop there is still %v, %v", runs, err)
		}
	})
}

// leaky is an agent that fails and repeats what it was given, as many clients do.
type leaky struct{ agents.Agent }

func (leaky) Run(_ context.Context, req agents.Request) agents.Result {
	text := "mysql --password=" + req.Params["password"] + " --token=" + req.Params["api_token"] + " --ip=" + req.Params["ip"] + ": Access denied"
	return agents.Result{Status: agents.Done, Code: agents.ErrGeneric, Reason: text, Output: text}
}

func TestASecretIsNotRepeated(t *testing.T) {
	e := New(Config{
		Logger: hclog.NewNullLogger(), Agents: func(agents.Spec) (agents.Agent, error) { return leaky{}, nil },
		Secret: func(name string) (string, error) { return "value of " + name, nil },
	})
	defer e.Close()
	res := e.run(t.Context(), &state.Operation{Action: policy.Action{Task: policy.TaskStart, HistoryID: "a", Params: map[string]string{
		"password": "secret:db", "api_token": "as text", "ip": "10.0.0.1",
	}}})
	want := "mysql --password=*** --token=*** --ip=10.0.0.1: Access denied"
	if res.Reason != want || res.Output != want {
		t.Fatalf("it says %q and prints %q", res.Reason, res.Output)
	}
}

func TestASecretThatIsMissingCostsNothingElse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		secrets := map[string]string{}
		n := restart(t, newNode(t, 1, fake.New(), state.New()), "", fake.New(), secrets)
		order := func(task string, expected int) {
			seen := n.index
			out := n.apply(state.Command{Begin: &state.Begin{Seen: seen, Ops: []state.Operation{{
				Key: task, Node: "n1", Class: "holdfast", Type: "fake", Action: policy.Action{
					ID: task, Task: task, Resource: "a", HistoryID: "a", Node: "n1", ExpectedRC: expected, TimeoutMS: 30000,
					Params: map[string]string{"password": "secret:db"},
				},
			}}}})
			if out.Refused != nil {
				t.Fatal(out.Refused)
			}
			n.sync()
			synctest.Wait()
		}
		order(policy.TaskMonitor, 7)
		rec := n.s.Nodes["n1"].History["a"].Records["a_last_0"]
		if rec.RC != int64(agents.ErrInstalled) || !strings.Contains(rec.ExitReason, "no secret db") {
			t.Fatalf("a probe without its secret: %+v", rec)
		}
		order(policy.TaskStop, 0)
		n.want("a rc 5", "a rc 0")
		secrets["db"] = "s3cret"
		order(policy.TaskStart, 0)
		delete(secrets, "db")
		order(policy.TaskStop, 0)
		n.want("a rc 5", "a rc 0", "a rc 0", "a rc 0")
		order(policy.TaskStart, 0)
		n.want("a rc 5", "a rc 0", "a rc 0", "a rc 0", "a rc 5")
	})
}

// A monitor that hangs must not make a stop come too late, and neither a change of roles.
func TestAStopDoesNotWaitForAMonitor(t *testing.T) {
	for _, task := range []string{policy.TaskStop, policy.TaskDemote, policy.TaskPromote} {
		synctest.Test(t, func(t *testing.T) { overtake(t, task) })
	}
}

func overtake(t *testing.T, task string) {
	n := newNode(t, 1, fake.New(), state.New())
	n.order("a", policy.TaskStart, 0, 0)
	synctest.Wait()
	n.order("a", policy.TaskMonitor, 10000, 0)
	synctest.Wait()
	n.agent.Script("a", agents.Monitor, fake.Answer{Delay: fake.Forever})
	time.Sleep(21 * time.Second) // the second monitor is under way, and the third is due
	begun := time.Now()
	n.order("a", task, 0, 0)
	n.want("a rc 0", "a rc 0", "a rc 0")
	if waited := time.Since(begun); waited > 0 {
		t.Fatalf("%s waited %v for a monitor", task, waited)
	}
}

func TestAProbeWithOtherParametersDoesNotEndAFailedStart(t *testing.T) {
	do := func(r Runs, task, dir string, code agents.Code) policy.OpRecord {
		op := &state.Operation{Action: policy.Action{Task: task, HistoryID: "a", Params: map[string]string{"dir": dir}}}
		return r.After(r.Before(op), agents.Result{Status: agents.Done, Code: code})
	}
	for _, x := range []struct {
		start  agents.Code
		probed string
		want   agents.Code
	}{
		{agents.ErrGeneric, "b", agents.ErrGeneric},
		{agents.ErrGeneric, "a", agents.NotRunning},
		{agents.OK, "b", agents.NotRunning},
	} {
		r := Runs{}
		do(r, policy.TaskStart, "a", x.start)
		rec := do(r, policy.TaskMonitor, x.probed, agents.NotRunning)
		if _, kept := r["a"]; rec.RC != int64(x.want) || kept != (x.want == agents.ErrGeneric) {
			t.Errorf("%+v: result %d, kept %t", x, rec.RC, kept)
		}
	}
}
