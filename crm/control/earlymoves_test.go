package control

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// g prefers n1, which comes back from standby and takes 15 s to start its proxy.
func TestAServiceReturnsOnlyWhenItsCloneRunsThere(t *testing.T) {
	for name, x := range map[string]struct {
		ordered, leaves bool
		code            agents.Code
	}{
		"colocated":                 {},
		"and ordered":               {ordered: true},
		"the proxy fails":           {ordered: true, code: agents.ErrGeneric},
		"its node is to be emptied": {leaves: true},
	} {
		c := cluster()
		c.Resources = append(c.Resources, policy.Resource{ID: "proxies", Kind: policy.Clone, Children: []policy.Resource{primitive("proxy")}})
		c.Constraints = []policy.Constraint{
			{Colocation: &policy.Colocation{ID: "with", Resource: "g", With: "proxies", Score: "INFINITY"}},
			{Location: &policy.Location{ID: "prefers", Resource: "g", Node: "n1", Score: "5000"}},
		}
		if x.ordered {
			c.Constraints = append(c.Constraints, policy.Constraint{Order: &policy.Order{ID: "after", First: "proxies", Then: "g"}})
		}
		w := three(t, 5, c)
		standby := func(node string, on bool) {
			w.apply(state.Command{By: "root", SetNode: &state.SetNode{Node: node, Standby: &on}})
			w.run(5 * time.Second)
		}
		standby("n1", true)
		backup := w.on("a")
		w.hosts["n1"].agent.Always("proxy", agents.Start, fake.Answer{Delay: 15 * time.Second, Code: x.code})
		if standby("n1", false); backup == "" || w.on("a") != backup || w.on("b") != backup {
			w.fail("%s: g has left %q before the proxy runs", name, backup)
		}
		if x.leaves {
			if standby(backup, true); w.on("a") == backup {
				w.fail("%s: g holds the standby up", name)
			}
		}
		want := map[bool]string{true: "n1", false: backup}[x.code == agents.OK]
		if w.run(20 * time.Second); w.on("a") != want {
			w.fail("%s: g runs on %q, not on %s", name, w.on("a"), want)
		}
	}
}
