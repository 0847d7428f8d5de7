package state

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

// overDisks is a configuration with a fence device that cuts nodes off these disks,
// and one that does not.
func overDisks(disks string, more ...policy.Pair) *policy.Config {
	params := append([]policy.Pair{{Name: "devices", Value: disks}, {Name: "pcmk_host_list", Value: "n1 n2"}}, more...)
	return &policy.Config{Resources: []policy.Resource{
		{ID: "disks", Kind: policy.Primitive, Class: "stonith", Type: "scsi", Params: []policy.NVSet{{Pairs: params}}},
		{ID: "power", Kind: policy.Primitive, Class: "stonith", Type: "ipmi"},
	}}
}

// isLetIn is what the engine is told of a node, and hadAccess what it is told of one that
// is not.
func isLetIn(s *State, node string) bool { return engineHears(s, node, policy.AttrUnfenced) }

func hadAccess(s *State, node string) bool { return engineHears(s, node, policy.AttrUnfencedBefore) }

func engineHears(s *State, node, attribute string) bool {
	for _, n := range s.Status("n1", true).Nodes {
		for _, set := range n.Attributes {
			if n.Name == node && slices.ContainsFunc(set.Pairs, func(p policy.Pair) bool { return p.Name == attribute }) {
				return true
			}
		}
	}
	return false
}

// TestANodeIsLetIn tells by what a node is let in, and what ends that.
func TestANodeIsLetIn(t *testing.T) {
	h := begin(t)
	hasAccess := func(boot, incarnation uint64, attempt int) {
		t.Helper()
		h.must(Command{Unfence: &Unfence{Node: "n1", Boot: boot, Incarnation: incarnation, Attempt: attempt, Seen: h.s.Index}})
		if isLetIn(h.s, "n1") {
			t.Error("it is let in before it says so")
		}
		h.must(Command{Unfenced: &Unfenced{Node: "n1", Boot: boot, Incarnation: incarnation, Attempt: attempt}})
	}
	want := func(after string, want bool) {
		t.Helper()
		if got := isLetIn(h.s, "n1"); got != want {
			t.Errorf("after %s: let in %v, want %v", after, got, want)
		}
	}
	set := func(c *policy.Config) { h.must(Command{SetConfig: &SetConfig{Base: h.s.Config.Version, Policy: c}}) }
	h.join("n1", 1, 1)
	h.join("n2", 1, 1)
	set(overDisks("/dev/x"))
	want("the join", false)
	hasAccess(1, 1, 1)
	want("the unfencing", true)
	set(overDisks("/dev/x", policy.Pair{Name: "power_wait", Value: "3"}))
	want("a parameter that protects nothing", true)
	set(overDisks("/dev/x,/dev/y"))
	want("one more disk", false)
	hasAccess(1, 1, 2)
	h.join("n1", 1, 2)
	want("a new daemon", true)
	h.must(Command{FenceBegin: &FenceBegin{Target: "n1", Boot: 1, Action: "off", Reason: "test", Executor: "n2", Attempt: 1}})
	h.must(Command{FenceEnd: &FenceEnd{ID: h.s.Fencing["n1"].ID, Attempt: 1, Target: "n1", Boot: 1, Executor: "n2", Error: "one of two disks"}})
	h.join("n1", 1, 2)
	want("a fencing that failed halfway", false)
	hasAccess(1, 2, 3)
	set(overDisks("/dev/z"))
	h.must(Command{Unfence: &Unfence{Node: "n1", Boot: 1, Incarnation: 2, Attempt: 4, Seen: h.index}})
	h.must(Command{Lost: &Lost{Node: "n1", Boot: 1}})
	h.must(Command{Unfenced: &Unfenced{Node: "n1", Boot: 1, Incarnation: 2, Attempt: 4}})
	h.join("n1", 1, 2)
	want("a moment of silence", true)
	h.join("n1", 2, 3)
	want("a new boot", false)
}

// TestWhereThingsMayRunBeforeANodeIsLetIn: the engine has them looked at before.
func TestWhereThingsMayRunBeforeANodeIsLetIn(t *testing.T) {
	h := begin(t)
	want := func(after string, want bool) {
		t.Helper()
		if got := hadAccess(h.s, "n1"); got != want {
			t.Errorf("after %s: had access %v, want %v", after, got, want)
		}
	}
	unfence := func(attempt int, failed string) {
		t.Helper()
		h.must(Command{Unfence: &Unfence{Node: "n1", Boot: 1, Incarnation: 1, Attempt: attempt, Seen: h.index}})
		h.must(Command{Unfenced: &Unfenced{Node: "n1", Boot: 1, Incarnation: 1, Attempt: attempt, Error: failed}})
	}
	h.join("n1", 1, 1)
	h.join("n2", 1, 1)
	h.must(Command{SetConfig: &SetConfig{Base: h.s.Config.Version, Policy: overDisks("/dev/x")}})
	want("the boot", false)
	unfence(1, "no disk")
	want("an attempt that failed", false)
	if !engineHears(h.s, "n1", policy.AttrUnfencingFailed) {
		t.Error("the engine waits for a node that is refused")
	}
	unfence(2, "")
	want("one that worked", false)
	if engineHears(h.s, "n1", policy.AttrUnfencingFailed) {
		t.Error("the engine leaves out a node that was let in")
	}
	h.must(Command{SetConfig: &SetConfig{Base: h.s.Config.Version, Policy: overDisks("/dev/x,/dev/y")}})
	want("one more disk", true)
	unfence(3, "")
	h.must(Command{FenceBegin: &FenceBegin{Target: "n1", Boot: 1, Action: "off", Reason: "test", Executor: "n2", Attempt: 1}})
	h.must(Command{FenceEnd: &FenceEnd{ID: h.s.Fencing["n1"].ID, Attempt: 1, Target: "n1", Boot: 1, Executor: "n2", Error: "one of two disks"}})
	h.join("n1", 1, 1)
	want("a fencing that failed halfway", true)
	h.join("n1", 2, 2)
	want("a new boot", false)
}

// TestALateUnfencingDoesNoHarm: what could be under way on a node, or begin there,
// while it lets itself in.
func TestALateUnfencingDoesNoHarm(t *testing.T) {
	h := begin(t)
	h.join("n1", 1, 1)
	h.join("n2", 1, 1)
	h.must(Command{SetConfig: &SetConfig{Policy: overDisks("/dev/x")}})
	hasAccess := func(attempt int, seen uint64) Command {
		return Command{Unfence: &Unfence{Node: "n1", Boot: 1, Incarnation: 1, Attempt: attempt, Seen: seen}}
	}
	seen := h.index
	start := h.begin(order("db_start_0@n1", "n1", "db", policy.TaskStart, 0))
	h.refused(Conflict, "in flight", hasAccess(1, h.index))
	h.result(start, "n1", "db", 0)
	h.refused(Stale, "db changed", hasAccess(1, seen))
	h.refused(Stale, "out of sequence", hasAccess(2, h.index))

	decided := h.index
	h.must(hasAccess(1, decided))
	h.refused(Conflict, "already", hasAccess(2, h.index))
	h.refused(Stale, "unfencing of node n1 was requested", Command{Begin: &Begin{Seen: decided, Ops: []Operation{order("web_start_0@n1", "n1", "web", policy.TaskStart, 0)}}})
	h.refused(Stale, "has already finished", Command{Unfenced: &Unfenced{Node: "n1", Boot: 1, Incarnation: 1, Attempt: 2}})

	h.must(Command{Unfenced: &Unfenced{Node: "n1", Boot: 1, Incarnation: 1, Attempt: 1, Error: "no disk"}})
	if isLetIn(h.s, "n1") {
		t.Error("let in by an attempt that failed")
	}
	h.must(Command{FenceBegin: &FenceBegin{Target: "n1", Boot: 1, Action: "off", Reason: "test", Executor: "n2", Attempt: 1}})
	h.refused(Stale, "is not a member", hasAccess(2, h.index))
}

func TestAnUnfencingErrorEndsWithItsDevice(t *testing.T) {
	h := begin(t)
	h.join("n1", 1, 1)
	h.must(Command{SetConfig: &SetConfig{Base: h.s.Config.Version, Policy: overDisks("/dev/x")}})
	h.must(Command{Unfence: &Unfence{Node: "n1", Boot: 1, Incarnation: 1, Attempt: 1, Seen: h.index}})
	h.must(Command{Unfenced: &Unfenced{Node: "n1", Boot: 1, Incarnation: 1, Attempt: 1, Error: "no disk"}})
	for _, step := range [][2]string{{"/dev/x", "no disk"}, {"/dev/y", ""}} {
		h.must(Command{SetConfig: &SetConfig{Base: h.s.Config.Version, Policy: overDisks(step[0])}})
		if got := h.s.Nodes["n1"].Unfencing.LastError; got != step[1] {
			t.Errorf("with %s: %q", step[0], got)
		}
	}
}
