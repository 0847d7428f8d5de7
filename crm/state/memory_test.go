package state

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// failing is a history in which a started service has failed its monitor.
func failing(t *testing.T, keep bool) (h *history, do func(task string, interval int64, rc int64)) {
	h = begin(t)
	h.must(Command{Join: &Join{Node: "n1", Boot: 1, Incarnation: 1}})
	h.must(Command{SetConfig: &SetConfig{Policy: &policy.Config{Resources: []policy.Resource{{ID: "a", Kind: policy.Primitive}}}}})
	do = func(task string, interval int64, rc int64) {
		t.Helper()
		op := order("a_"+task, "n1", "a", task, 0)
		op.Action.IntervalMS, op.Remember = interval, keep
		out := h.must(Command{Begin: &Begin{Seen: h.s.Index, Ops: []Operation{op}}})
		h.must(Command{Result: &Result{Op: out.Ops[0], Node: "n1", Incarnation: 1, Resource: "a", Record: policy.OpRecord{RC: rc}}})
	}
	do("start", 0, 0)
	do("monitor", 10000, 7)
	return h, do
}

// The last failure is known until somebody cleans it up, whatever has ended since.
func TestAFailureIsRemembered(t *testing.T) {
	h, do := failing(t, true)
	for _, step := range []struct {
		task     string
		interval int64
	}{{"stop", 0}, {"start", 0}, {"monitor", 10000}, {"cancel", 10000}} {
		do(step.task, step.interval, 0)
		if r := h.s.Nodes["n1"].History["a"].Records["a_last_failure_0"]; r.RC != 7 || r.IntervalMS != 10000 {
			t.Fatalf("after the %s: %+v", step.task, r)
		}
	}
	h.must(Command{Cleanup: &Cleanup{Resource: "a"}})
	if _, known := h.s.Nodes["n1"].History["a"].Records["a_last_failure_0"]; known {
		t.Fatal("it outlives the cleanup")
	}
}

// An order of a controller that did not know of that means what it always meant.
func TestAnOlderOrderForgetsTheFailure(t *testing.T) {
	h, do := failing(t, false)
	do("stop", 0, 0)
	if r, known := h.s.Nodes["n1"].History["a"].Records["a_last_failure_0"]; known {
		t.Fatalf("%+v", r)
	}
}

// After a cleanup, what runs counts as running while it is looked at; all else is probed.
func TestACleanupLooksAgain(t *testing.T) {
	h, do := failing(t, true)
	do("stop", 0, 0)
	do("start", 0, 0)
	h.must(Command{Cleanup: &Cleanup{Resource: "a", Look: true}})
	if a := h.s.Nodes["n1"].History["a"]; a == nil || !a.Look || a.Records["a_last_0"].Operation != "start" {
		t.Fatalf("%+v", a)
	}
	do("monitor", 0, 0)
	if a := h.s.Nodes["n1"].History["a"]; a.Look {
		t.Fatal("it would be looked at for ever")
	}
	do("monitor", 10000, 7)
	do("stop", 0, 0)
	h.must(Command{Cleanup: &Cleanup{Resource: "a", Look: true}})
	if a := h.s.Nodes["n1"].History["a"]; a != nil {
		t.Fatalf("nothing asks what is so on n1: %+v", a)
	}
}

// A running resource counts as running while it is probed again, so its dependents are not
// stopped.
func TestARefreshStopsNothing(t *testing.T) {
	h, do := failing(t, true)
	do("stop", 0, 0)
	do("start", 0, 0)
	h.must(Command{Cleanup: &Cleanup{Resource: "a"}})
	h.must(Command{Cleanup: &Cleanup{Resource: "a", Forget: true, Look: true}})
	if a := h.s.Nodes["n1"].History["a"]; a == nil || !a.Look || a.Records["a_last_0"].Operation != "start" {
		t.Fatalf("%+v", a)
	}
	do("stop", 0, 0)
	h.must(Command{Cleanup: &Cleanup{Resource: "a", Forget: true, Look: true}})
	if a := h.s.Nodes["n1"].History["a"]; a != nil {
		t.Fatalf("it does not run there, and is not probed: %+v", a)
	}
}

// Members with an older program get neither.
func TestFitForgets(t *testing.T) {
	op := order("a_stop", "n1", "a", "stop", 0)
	op.Remember = true
	spread := &policy.Config{Constraints: []policy.Constraint{{Colocation: &policy.Colocation{ID: "s-a-b", Resource: "b", With: "a", Score: "-1", Spread: "s"}}}}
	for _, c := range []Command{
		{Begin: &Begin{Ops: []Operation{op}}},
		{Cleanup: &Cleanup{Resource: "a", Look: true}},
		{Join: &Join{Node: "n1", Boot: 1, Incarnation: 2, Remember: true}},
		{SetConfig: &SetConfig{Policy: spread}},
		{RestoreBackup: &RestoreBackup{Config: SetConfig{Policy: spread}}},
	} {
		if c.Format() != 8 {
			t.Errorf("format %d", c.Format())
		}
		if c.Fit(7); c.Format() > 7 {
			t.Errorf("it does not fit format 7: %+v", c)
		}
	}
	if !op.Remember || spread.Constraints[0].Colocation.Spread == "" {
		t.Error("what the caller has was changed")
	}
}

// Each half of a live migration stays known until the next one, with what came after it.
func TestAMigrationLeavesItsTrace(t *testing.T) {
	h, do := failing(t, true)
	ids := func(want string) {
		t.Helper()
		var got []string
		for _, id := range mapkeys.Sorted(h.s.Nodes["n1"].History["a"].Records) {
			got = append(got, strings.TrimPrefix(id, "a_")+"="+h.s.Nodes["n1"].History["a"].Records[id].Operation)
		}
		if text := strings.Join(got, " "); text != want {
			t.Fatalf("%s, want %s", text, want)
		}
	}
	do("migrate_to", 0, 0)
	ids("last_0=migrate_to last_failure_0=monitor")
	do("stop", 0, 0)
	ids("last_0=stop last_failure_0=monitor migrate_to_0=migrate_to")
	do("migrate_from", 0, 0)
	ids("last_0=migrate_from last_failure_0=monitor migrate_to_0=migrate_to")
	do("migrate_to", 0, 0)
	ids("last_0=migrate_to last_failure_0=monitor migrate_from_0=migrate_from")
}

// A probe that finds nothing where a service ran tells that somebody has ended it by hand: it
// is not looked after any more. That it had failed stays known.
func TestEndedByHand(t *testing.T) {
	h, do := failing(t, true)
	do("start", 0, 0)
	do("monitor", 0, 7)
	a := h.s.Nodes["n1"].History["a"]
	if a.Last != nil || a.Records["a_last_0"].Operation != "monitor" || a.Records[lastFailureID("a")].IntervalMS != 10000 {
		t.Errorf("%+v", a)
	}
	if len(h.s.Nodes["n1"].Failures) != 1 {
		t.Errorf("failures: %v", h.s.Nodes["n1"].Failures)
	}
	unasked := Unasked(h.s, func(resource, node string) bool { return resource == "a" && node == "n1" })
	if n := unasked.Nodes["n1"]; n.History["a"] != nil || len(n.Failures) != 1 || h.s.Nodes["n1"].History["a"] != a {
		t.Errorf("as if nobody had asked: %+v", n)
	}
}
