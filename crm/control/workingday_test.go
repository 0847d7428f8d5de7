package control

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// TestAWorkingDay gives commands in any order to a cluster in which nothing fails, and reboots its nodes in
// between. Each node must be let go, none is fenced, and all runs once the commands are taken back.
func TestAWorkingDay(t *testing.T) {
	for seed := range uint64(*seedsFlag) {
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			w := three(t, seed, stack("", ""))
			for range 3 {
				w.score(w.anyOf("n1", "n2", "n3"), "10")
				for range 4 {
					w.work()
				}
				node := w.anyOf("n1", "n2", "n3")
				w.hosts[node].leaving = true
				w.apply(state.Command{By: node, Leave: &state.Leave{Node: node, Reason: "the daemon is stopped"}})
				if w.run(30 * time.Second); w.s.Nodes[node].Phase != state.PhaseDown {
					w.fail("%s has not left", node)
				}
				w.killHost(node)
				w.hosts[node].leaving = false
				w.run(10 * time.Second)
				w.work()
				w.bootHost(node)
				w.run(20 * time.Second)
			}
			if fenced := w.fencedNodes(); len(fenced) > 0 {
				w.fail("fenced: %v", fenced)
			}
			w.takeAllBack()
			w.wantRunning("a", "b", "e", "c", "d")
		})
	}
}

// stack has a clone, a group after it, c with the group, and d after c and a promotable clone on any node. One primitive may be left
// out, and one have another parameter.
func stack(deleted, changed string) *policy.Config {
	c := withPromotable(cluster(), "true")
	c.Resources[1].Children = append(c.Resources[1].Children, primitive("e"))
	c.Resources = append(c.Resources, policy.Resource{ID: "all", Kind: policy.Clone, Children: []policy.Resource{primitive("copy")}})
	gone := func(r policy.Resource) bool { return r.ID == deleted }
	c.Resources[1].Children = slices.DeleteFunc(c.Resources[1].Children, gone)
	c.Resources = slices.DeleteFunc(c.Resources, gone)
	for _, pair := range [][2]string{{"all", "g"}, {"g", "c"}, {"c", "d"}, {"ms", "d"}} {
		if first, then := pair[0], pair[1]; first != deleted && then != deleted {
			c.Constraints = append(c.Constraints, policy.Constraint{Order: &policy.Order{ID: then + "-after-" + first, First: first, Then: then}})
			if then != "d" {
				c.Constraints = append(c.Constraints, policy.Constraint{Colocation: &policy.Colocation{ID: then + "-with", Resource: then, With: first, Score: "INFINITY"}})
			}
		}
	}
	if r := state.FindResource(c, changed); r != nil {
		r.Params = append(r.Params, policy.NVSet{ID: "changed", Pairs: []policy.Pair{{Name: "edition", Value: "2"}}})
	}
	return c
}

func (w *world) anyOf(names ...string) string { return names[w.rng.IntN(len(names))] }

// work is one command of an operator, and the time until the next.
func (w *world) work() {
	rsc, node := w.anyOf("fence", "g", "a", "b", "e", "c", "d", "all", "ms"), w.anyOf("n1", "n2", "n3")
	c, on := state.Command{By: "operator"}, w.rng.IntN(2) == 0
	switch w.rng.IntN(12) {
	case 0:
		c.SetResource = &state.SetResource{Resource: rsc, Maintenance: new(w.anyOf("true", "true", ""))}
	case 1:
		c.SetResource = &state.SetResource{Resource: rsc, Managed: new(w.anyOf("false", "false", ""))}
	case 2:
		c.SetResource = &state.SetResource{Resource: rsc, TargetRole: new(w.anyOf("Stopped", ""))}
	case 3:
		c.SetNode = &state.SetNode{Node: node, Maintenance: &on}
	case 4:
		c.SetNode = &state.SetNode{Node: node, Standby: &on}
	case 5:
		c.AddRule = &state.ManualRule{ID: "rule-" + rsc, Resource: rsc, Node: node, Score: w.anyOf("-INFINITY", "INFINITY")}
	case 6:
		c.Restart = &state.Restart{Resource: rsc}
	case 7:
		c.StartMove = &state.Move{Resource: rsc, Node: node, Until: w.now.Add(20 * time.Second).Unix()}
	case 8:
		c.Cleanup = &state.Cleanup{Resource: rsc, Look: true, Forget: on}
	case 9:
		c.SetCluster = &state.SetCluster{Maintenance: new(w.rng.IntN(4) == 0)}
	default:
		c.SetConfig = &state.SetConfig{Base: w.s.Config.Version, Policy: stack(w.anyOf("", rsc), w.anyOf("", "a", "b", "c", "copy"))}
		c.SetConfig.Part(w.s)
	}
	w.apply(c)
	w.run(w.millis(0, 5000))
}

func (w *world) takeAllBack() {
	w.configure(stack("", ""))
	w.apply(state.Command{SetCluster: &state.SetCluster{Maintenance: new(false)}})
	for _, node := range mapkeys.Sorted(w.hosts) {
		w.setMaintenance(node, false)
	}
	for _, name := range mapkeys.Sorted(w.s.Settings.Resources) {
		w.apply(state.Command{SetResource: &state.SetResource{Resource: name, TargetRole: new(""), Maintenance: new(""), Managed: new("")}})
	}
	w.calm()
	w.run(time.Minute)
}
