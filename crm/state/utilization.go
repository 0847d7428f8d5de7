package state

import (
	"strconv"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// setUtilization keeps what an agent has measured. It lies over the configuration, and lasts
// until an agent says something else or the resource is gone. No backup has it: the agents
// measure again.
func (t *transition) setUtilization(c *SetAttribute) *Refusal {
	if amount, err := strconv.Atoi(c.Value); !c.Delete && (err != nil || amount < 0) {
		return refuse(Invalid, "%s = %q is no amount: a whole number is", c.Name, c.Value)
	}
	if c.Node != "" {
		if t.s.Nodes[c.Node] == nil {
			return refuse(NoSuch, "there is no node %s", c.Node)
		}
		n := t.node(c.Node)
		n.Provides = withAttribute(n.Provides, c)
		t.touch("nodes")
		return nil
	}
	if FindResource(t.s.Config.Policy, c.Resource) == nil {
		return refuse(NoSuch, "there is no resource %s", c.Resource)
	}
	t.s.Needs = clone(t.s.Needs)
	t.s.Needs[c.Resource] = withAttribute(t.s.Needs[c.Resource], c)
	if len(t.s.Needs[c.Resource]) == 0 {
		delete(t.s.Needs, c.Resource)
	}
	t.touch("config")
	return nil
}

// measured lays what agents have measured over a configured utilization.
func measured(name string, amounts map[string]string, configured []policy.NVSet) []policy.NVSet {
	if len(amounts) == 0 {
		return configured
	}
	set := policy.NVSet{ID: name + "-measured"}
	for _, what := range mapkeys.Sorted(amounts) {
		set.Pairs = append(set.Pairs, policy.Pair{Name: what, Value: amounts[what]})
	}
	return over(set, configured)
}
