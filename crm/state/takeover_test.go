package state

import "testing"

// A node may leave in good order and be fenced all the same, by one that has not heard of
// it. Then it is off, and has to be switched on again as after any other fencing.
func TestANodeThatLeftAndWasFencedIsSwitchedOnAgain(t *testing.T) {
	h := begin(t)
	h.join("n1", 1, 1)
	h.join("n2", 4, 1)
	h.must(Command{By: "n2", Leave: &Leave{Node: "n2"}})
	h.must(Command{Term: 1, Left: &Left{Node: "n2", Boot: 4, Seen: h.s.Index}})
	h.phase("n2", PhaseDown)
	h.must(Command{By: "n1", TakeOver: &TakeOver{Reason: "silent", Receipt: *receipt("n2", 4), Wakes: true}})
	if w := h.s.Waking["n2"]; w == nil || w.Boot != 4 || w.Executor != "n1" {
		t.Errorf("to be switched on: %+v", h.s.Waking)
	}
}

// A node that was switched on may be hit by a late "off" while it boots. So somebody
// looks again, until it comes.
func TestAPowerOnIsTrackedUntilTheNodeJoins(t *testing.T) {
	h := begin(t)
	h.join("n1", 1, 1)
	h.join("n2", 4, 1)
	h.must(Command{By: "n1", TakeOver: &TakeOver{Reason: "silent", Receipt: *receipt("n2", 4), Wakes: true}})
	h.must(Command{By: "n1", Woken: &Woken{Target: "n2", Boot: 4, Retry: 30_000}})
	if w := h.s.Waking["n2"]; w == nil || w.Running || w.Retry != 30_000 {
		t.Fatalf("after it was switched on: %+v", w)
	}
	h.must(Command{By: "n1", Wake: &Wake{Target: "n2", Boot: 4, Executor: "n1", Attempt: 1}})
	h.join("n2", 5, 2)
	if w := h.s.Waking["n2"]; w != nil {
		t.Errorf("it is there, and still to be switched on: %+v", w)
	}
}
