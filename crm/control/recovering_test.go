package control

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// behindProxies runs the group g on n1, with and after a clone.
func behindProxies(preference string, more ...policy.Constraint) *policy.Config {
	c := cluster()
	c.Resources = append(c.Resources, policy.Resource{ID: "proxies", Kind: policy.Clone, Children: []policy.Resource{primitive("proxy")}})
	c.Constraints = append(more,
		policy.Constraint{Colocation: &policy.Colocation{ID: "with", Resource: "g", With: "proxies", Score: "INFINITY"}},
		policy.Constraint{Order: &policy.Order{ID: "after", First: "proxies", Then: "g"}},
		policy.Constraint{Location: &policy.Location{ID: "prefers", Resource: "g", Node: "n1", Score: preference}})
	return c
}

// hangProxy fails an instance whose stop then takes 15 seconds.
func (w *world) hangProxy(node string) {
	w.hosts[node].agent.Script("proxy", agents.Stop, fake.Answer{Delay: 15 * time.Second})
	w.notice(w.hosts[node], "proxy", 1)
	w.run(2 * time.Second)
}

func (w *world) wantProxiesRecovered(groupOn string) {
	w.t.Helper()
	if w.run(time.Minute); w.on("b") != groupOn {
		w.fail("g is on %q after the recovery, want %s", w.on("b"), groupOn)
	}
	for name, h := range w.hosts {
		if h.agent.State("proxy") != fake.Started {
			w.fail("the instance on %s has not recovered", name)
		}
	}
}

func TestADependentLeavesAHungInstance(t *testing.T) {
	for _, hung := range [][]string{{"n1", "n2"}, {"n2", "n1"}} {
		for preference, final := range map[string]string{"50": "n3", "INFINITY": "n1"} {
			w := three(t, 5, behindProxies(preference))
			for _, node := range hung {
				if w.hangProxy(node); w.on("b") == "" || w.on("b") == node {
					w.fail("g is on %q while the instance on %s stops", w.on("b"), node)
				}
			}
			w.apply(state.Command{By: "n3", SetAttribute: &state.SetAttribute{Node: "n3", Name: "unrelated", Value: "1"}})
			if w.run(2 * time.Second); w.on("b") != "n3" {
				w.fail("g is on %q after a new decision", w.on("b"))
			}
			w.wantProxiesRecovered(final)
		}
	}
}

func TestADependentWaitsIfItCannotLeave(t *testing.T) {
	avoids := func(resource, node string) policy.Constraint {
		return policy.Constraint{Location: &policy.Location{ID: "avoids-" + node, Resource: resource, Node: node, Score: "-INFINITY"}}
	}
	for resource, more := range map[string][]policy.Constraint{
		"a": {avoids("g", "n2"), avoids("g", "n3")},
		"d": {avoids("d", "n2"), avoids("d", "n3"), {Order: &policy.Order{ID: "only-after", First: "proxies", Then: "d"}}},
	} {
		w := three(t, 5, behindProxies("50", more...))
		if w.hangProxy("n1"); w.on(resource) != "" {
			w.fail("%s runs on %s while the instance stops", resource, w.on(resource))
		}
		w.wantProxiesRecovered("n1")
		w.wantRunning(resource)
	}
}

func TestADependentOfAPromotableCloneWaits(t *testing.T) {
	c := behindProxies("50")
	proxy := &c.Resources[len(c.Resources)-1].Children[0]
	proxy.Class, proxy.Provider = "ocf", "test" // the built-in fake agent cannot be promoted
	c.Resources[len(c.Resources)-1].Meta = []policy.NVSet{{ID: "roles", Pairs: []policy.Pair{{Name: "promotable", Value: "true"}}}}
	w := three(t, 5, c)
	if w.hangProxy("n1"); w.on("a") != "" {
		w.fail("g runs on %s while the instance stops", w.on("a"))
	}
	w.wantProxiesRecovered("n1")
}
