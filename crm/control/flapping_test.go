package control

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// flap makes a resource fail where it runs, and has that node clear the failure as after a lost link.
func (w *world) flap(rsc string) {
	node := w.on(rsc)
	w.breakResource(w.hosts[node], rsc)
	w.run(15 * time.Second)
	for _, key := range mapkeys.Sorted(w.s.Nodes[node].Failures) {
		w.apply(state.Command{By: node, Cleanup: &state.Cleanup{Resource: rsc, Node: node, Operation: key[len(rsc)+1:], Regained: true}})
	}
	w.run(5 * time.Second)
}

func preferring(rsc, node string) *policy.Config {
	c := cluster()
	c.Constraints = append(c.Constraints, policy.Constraint{Location: &policy.Location{ID: "home", Resource: rsc, Node: node, Score: "INFINITY"}})
	return c
}

func TestAResourceLeavesTheNodeWhereItFlaps(t *testing.T) {
	for name, trust := range map[string]func(*world){
		"after an hour": func(w *world) { w.run(11 * time.Minute) },
		"by a cleanup": func(w *world) {
			w.apply(state.Command{By: "test", Cleanup: &state.Cleanup{Resource: "d", Look: true}})
			w.run(5 * time.Second)
		},
	} {
		w := three(t, 5, preferring("d", "n2"))
		for losses := range 3 {
			if w.on("d") != "n2" {
				w.fail("d is on %q after %d losses", w.on("d"), losses)
			}
			w.flap("d")
		}
		if w.run(50 * time.Minute); w.on("d") == "n2" || w.on("d") == "" {
			w.fail("d is on %q after three losses", w.on("d"))
		}
		if trust(w); w.on("d") != "n2" {
			w.fail("d does not return %s", name)
		}
	}
}

func TestRareLossesAreNoFlapping(t *testing.T) {
	w := three(t, 5, preferring("d", "n2"))
	for range 5 {
		w.flap("d")
		if w.run(11 * time.Minute); w.on("d") != "n2" {
			w.fail("d is on %q", w.on("d"))
		}
	}
}

// A switch that keeps restarting makes every node flap. The group must still run.
func TestWhatFlapsEverywhereGoesOnRunning(t *testing.T) {
	w, been := three(t, 5, cluster()), map[string]bool{}
	for range 12 {
		been[w.on("b")] = true
		if w.flap("b"); w.on("b") == "" || w.on("a") != w.on("b") {
			w.fail("a is on %q, b on %q", w.on("a"), w.on("b"))
		}
	}
	if len(been) != 3 {
		w.fail("the group has been on %v only", been)
	}
}
