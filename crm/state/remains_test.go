package state

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/policy"
)

func remove(t *testing.T, h *history, left ...policy.Resource) {
	t.Helper()
	c := &SetConfig{Base: h.s.Config.Version, Policy: &policy.Config{Resources: left}}
	c.Part(h.s)
	h.must(Command{By: "root@n1", SetConfig: c})
}

func running(t *testing.T, rsc string) *history {
	t.Helper()
	h := begin(t)
	h.join("n1", 1, 1)
	h.must(Command{SetConfig: &SetConfig{Policy: &policy.Config{Resources: []policy.Resource{{ID: rsc, Kind: policy.Primitive, Class: "ocf", Provider: "test", Type: "Dummy"}}}}})
	h.result(h.begin(order("start", "n1", rsc, "start", 0)), "n1", rsc, 0)
	return h
}

// TestRemovedIsKeptWhileItRuns: also while a daemon restarts that was about to stop it,
// and nobody knows how far that got.
func TestRemovedIsKeptWhileItRuns(t *testing.T) {
	h := running(t, "db")
	remove(t, h)
	h.begin(order("stop", "n1", "db", "stop", 0))
	h.join("n1", 1, 2)
	if h.s.Nodes["n1"].History["db"] != nil || len(h.s.Removed) != 1 || tree.FindResource(h.s.InForce(), "db") == nil {
		t.Fatalf("db is forgotten, and may run: %+v", h.s.Removed)
	}
	h.result(h.begin(order("probe", "n1", "db", "monitor", 7)), "n1", "db", 0)
	if len(h.s.Removed) != 1 {
		t.Fatal("db was found running, and is forgotten")
	}
	h.result(h.begin(order("stop", "n1", "db", "stop", 0)), "n1", "db", 0)
	if len(h.s.Removed) != 0 || h.s.Nodes["n1"].History["db"] != nil {
		t.Fatalf("db has stopped, and is still known: %+v", h.s.Removed)
	}
}

// A group that gains a member stays as it was until the tracker has stopped, which deletes its attribute.
func TestALocationGoesWithTheAttributeThatItReads(t *testing.T) {
	primitive := func(id string) policy.Resource {
		return policy.Resource{ID: id, Kind: policy.Primitive, Class: "ocf", Provider: "test", Type: id}
	}
	group := func(members ...policy.Resource) policy.Resource {
		return policy.Resource{ID: "web", Kind: policy.Group, Children: members}
	}
	reads := func(id, attribute string) policy.Constraint {
		test := &policy.Rule{Conditions: []policy.Condition{{Attribute: &policy.AttributeTest{Attribute: attribute, Operation: "not_defined"}}}}
		return policy.Constraint{Location: &policy.Location{ID: id, Resource: "web", Rules: []policy.Rule{{Score: "-INFINITY", Conditions: []policy.Condition{{Rule: test}}}}}}
	}
	from := New()
	from.Config.Policy = &policy.Config{
		Resources: []policy.Resource{primitive("tracker"), group(primitive("ip"))},
		Constraints: []policy.Constraint{
			{Order: &policy.Order{ID: "order", First: "tracker", Then: "web"}}, reads("tracked", "result"), reads("nodes", "#uname"), reads("site", "site"),
		},
	}
	c := &SetConfig{Policy: &policy.Config{Resources: []policy.Resource{group(primitive("ip"), primitive("nginx"))}, Constraints: []policy.Constraint{reads("renamed", "site")}}}
	c.Part(from)
	kept := ""
	for _, k := range c.Remains[0].Constraints {
		kept += " " + k.ID()
	}
	if kept != " order nodes site" {
		t.Errorf("the remains keep%s", kept)
	}
}

// TestRemovedEndsWithItsNode: what ran on a node that was confirmed off runs nowhere.
func TestRemovedEndsWithItsNode(t *testing.T) {
	h := running(t, "db")
	h.join("n2", 1, 1)
	remove(t, h)
	h.must(Command{Lost: &Lost{Node: "n1", Boot: 1}})
	if len(h.s.Removed) != 1 {
		t.Fatal("db is forgotten, and its node is only lost")
	}
	h.must(Command{FenceConfirm: &FenceConfirm{Target: "n1", Boot: 1, Receipt: *receipt("n1", 1)}})
	if len(h.s.Removed) != 0 {
		t.Fatalf("db ran on n1, which is off: %+v", h.s.Removed)
	}
}

// TestRemovedNeedNotStop: a failed stop that the configuration ignores ends it all the
// same.
func TestRemovedNeedNotStop(t *testing.T) {
	h := running(t, "db")
	remove(t, h)
	stop := order("stop", "n1", "db", "stop", 0)
	stop.Action.OnFail = "ignore"
	h.result(h.begin(stop), "n1", "db", 1)
	if len(h.s.Removed) != 0 || len(h.s.Nodes["n1"].Failures) > 0 {
		t.Fatalf("db is still being removed: %+v", h.s.Removed)
	}
}

// TestRemovedComesBack: what is configured again is not removed, and what operators asked
// of the old one is forgotten.
func TestRemovedComesBack(t *testing.T) {
	h := running(t, "db")
	no := "false"
	h.must(Command{SetResource: &SetResource{Resource: "db", Managed: &no}})
	h.must(Command{AddRule: &ManualRule{ID: "ban", Resource: "db", Node: "n1", Score: "-INFINITY"}})
	db := h.s.Config.Policy.Resources[0]
	remove(t, h)
	remove(t, h, db)
	if len(h.s.Removed) != 0 || len(h.s.Settings.Resources)+len(h.s.Settings.Rules) != 0 {
		t.Fatalf("removed %+v, settings %+v", h.s.Removed, h.s.Settings)
	}
	if h.s.Nodes["n1"].History["db"] == nil {
		t.Fatal("db runs, and nobody knows")
	}
}

// TestOlderChangesForgetNothing: an entry from before the log knew of removals leaves
// what it removes to the engine, and operators' settings as they are.
func TestOlderChangesForgetNothing(t *testing.T) {
	h := running(t, "db")
	no := "false"
	h.must(Command{SetResource: &SetResource{Resource: "db", Managed: &no}})
	h.must(Command{SetConfig: &SetConfig{Base: 1, Policy: &policy.Config{}}})
	if len(h.s.Removed) != 0 || h.s.Nodes["n1"].History["db"] == nil || len(h.s.Settings.Resources) != 1 {
		t.Fatalf("%+v", h.s)
	}
}

// TestMayRunAsTheEngineSays: while the state holds that a removed resource may run, the
// engine wants to do something about it, or says what keeps it from that. If the two did
// not agree, nothing would ever end it.
func TestMayRunAsTheEngineSays(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := New()
		s.Clock = 1_800_000_000_000
		tr := &transition{s: s, c: &Command{At: 1_800_000_000_000}}
		db := policy.Resource{ID: "db", Kind: policy.Primitive, Class: "ocf", Provider: "test", Type: "Dummy"}
		s.Config.Policy = &policy.Config{Options: []policy.NVSet{{Pairs: []policy.Pair{{Name: "fencing-enabled", Value: "false"}}}}}
		n := tr.addNode("n1")
		n.Phase, n.Boot, n.Incarnation = PhaseMember, 1, 1
		for i := range rapid.IntRange(1, 4).Draw(t, "operations") {
			task := rapid.SampledFrom([]string{"start", "stop", "monitor", "demote", "promote"}).Draw(t, "task")
			op := order(task, "n1", "db", task, map[string]int{"monitor": 7}[task])
			op.Index = uint64(i + 1)
			rec := policy.OpRecord{RC: rapid.SampledFrom([]int64{0, 0, 0, 1, 2, 5, 6, 7, 8}).Draw(t, "rc"), CallID: int64(i + 1), LastChange: int64(1_700_000_000 + i), TransitionID: int64(i + 1), Decider: "holdfast", MagicOK: true}
			rec.Status = rapid.SampledFrom([]int64{policy.OpDone, policy.OpDone, policy.OpTimeout, policy.OpNotInstalled}).Draw(t, "status")
			tr.record(n, &op, rec)
		}
		s.Removed = []Remains{{Gone: []string{"db"}, Resources: []policy.Resource{db}, On: map[string][]string{"db": {"n1"}}}}
		plan, err := policy.Decide(s.Input(timeOf(s), "n1", true))
		if err != nil {
			t.Fatal(err)
		}
		acts := false
		for _, a := range plan.Actions {
			acts = acts || a.Task == policy.TaskStop || a.Task == policy.TaskDemote
		}
		if runs := n.History["db"].mayRun("db"); runs && !acts && len(plan.Blocked) == 0 || !runs && acts {
			t.Fatalf("the state says that it may run: %t, and the engine acts: %t\n%s\n%+v", runs, acts, plan, n.History["db"].Records)
		}
	})
}

// TestRemovedBeforeAnybodyLooked: a daemon was upgraded while its services ran on, and one of them
// is removed before the probes have found it. It is stopped all the same.
func TestRemovedBeforeAnybodyLooked(t *testing.T) {
	for _, code := range []int64{0, 7} {
		h := running(t, "db")
		h.must(Command{Leave: &Leave{Node: "n1", Reason: "upgrade"}})
		h.must(Command{Left: &Left{Node: "n1", Boot: 1, Kept: []Kept{{Resource: "db"}}, Recalls: true}})
		h.must(Command{Join: &Join{Node: "n1", Boot: 1, Incarnation: 2, Remember: true}})
		remove(t, h)
		if len(h.s.Removed) != 1 || tree.FindResource(h.s.InForce(), "db") == nil {
			t.Fatalf("db is forgotten, and runs: %+v", h.s.Removed)
		}
		h.result(h.begin(order("probe", "n1", "db", "monitor", 7)), "n1", "db", code)
		if code == 0 {
			if len(h.s.Removed) != 1 {
				t.Fatal("db was found running, and is forgotten")
			}
			h.result(h.begin(order("stop", "n1", "db", "stop", 0)), "n1", "db", 0)
		}
		if len(h.s.Removed) != 0 || len(h.s.Nodes["n1"].Unseen) != 0 {
			t.Fatalf("db does not run, and is still known: %+v, %v", h.s.Removed, h.s.Nodes["n1"].Unseen)
		}
	}
}
