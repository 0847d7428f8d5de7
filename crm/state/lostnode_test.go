package state

import (
	"slices"
	"testing"
)

// TestWithout: of a lost node it is certain only what the log has heard and nothing can have
// changed since.
func TestWithout(t *testing.T) {
	h := begin(t)
	h.join("n1", 1, 1)
	h.join("n2", 1, 1)
	do := func(rsc, task string, rc int64) {
		h.result(h.begin(order(rsc+task, "n1", rsc, task, 0)), "n1", rsc, rc)
	}
	do("never", "monitor", 7)
	do("runs", "start", 0)
	do("stopped", "start", 0)
	do("stopped", "stop", 0)
	do("stuck", "start", 0)
	do("stuck", "stop", 1)
	do("failed", "start", 1)
	do("missing", "monitor", 5)
	do("starting", "monitor", 7)
	do("copy:0", "monitor", 7)
	h.begin(order("startingstart", "n1", "starting", "start", 0))
	if w := h.s.Status("n2", true).Nodes[0].Without; w != nil {
		t.Errorf("a member is without %v", w)
	}
	h.must(Command{Lost: &Lost{Node: "n1", Boot: 1}})
	check := func(when string, want ...string) {
		if got := h.s.Status("n2", true).Nodes[0].Without; !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", when, got, want)
		}
	}
	check("lost", "missing", "never", "stopped")
	h.must(Command{Cleanup: &Cleanup{Look: true}})
	check("after a cleanup", "missing", "never", "stopped")
	h.must(Command{Cleanup: &Cleanup{Look: true, Forget: true}})
	check("after a refresh", "missing", "never", "stopped")
}
