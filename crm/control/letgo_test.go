package control

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// TestLetGo: an agent of our own hears that another node has just let go of the resource,
// and only then.
func TestLetGo(t *testing.T) {
	ip := policy.Resource{ID: "ip", Kind: policy.Primitive, Class: "holdfast", Type: "vip"}
	g := newGround(t, "n1", "n2")
	away := func(node string) []policy.Constraint {
		return []policy.Constraint{{Location: &policy.Location{ID: "l", Resource: "ip", Node: node, Score: "-INFINITY"}}}
	}
	told := func() string {
		d, err := decide.Decide(g.s, g.now, "n1", true)
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range d.Ready {
			if a.Task == policy.TaskStart {
				a.HistoryID = decide.HistoryName(a)
				tellLetGo(g.s, &a, g.now)
				return a.Meta[state.LetGo]
			}
		}
		return "no start"
	}
	g.set(configOf(away("n2"), ip))
	for range 2 { // probes
		g.steps(first, 1)
	}
	if got := told(); got != "" {
		t.Errorf("the first start ever: %q", got)
	}
	g.settle(first)
	g.set(configOf(away("n1"), ip))
	for told() == "no start" {
		if g.steps(first, 1) {
			t.Fatal("it does not move")
		}
	}
	if got := told(); got != "true" {
		t.Errorf("a move: %q", got)
	}
	g.now = g.now.Add(2 * letGoFor)
	if got := told(); got != "" {
		t.Errorf("long after the stop: %q", got)
	}
}
