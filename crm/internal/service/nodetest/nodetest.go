package nodetest

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/track"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// A test of the network, or a tracked script with a weight, only makes a resource prefer the nodes that pass
// it. It forbids none, since the test itself may be wrong. So the engine sees no fault in a resource on a node
// that fails, and it is for the status and the operator's commands to object. A tracked script without a weight
// forbids the nodes that fail it; a command that leaves only such nodes names that as the cause.

// Test is a cloned process that sets the node attribute of its own name, by which a location prefers nodes.
type Test struct {
	Name, Resource string
	Good           string   // the value that the location prefers
	Exempt         []string // nodes that the rule names: it does not go by their results
	Forbids        bool     // the location bans the other nodes, as for a tracked script without a weight
}

// decisiveScore is one that no usual preference or stickiness stands against.
const decisiveScore = 10000

// All finds the tests whose failure is a fault: they outweigh all else, or have a check that reports it.
// Others may well fail on every node but one.
func All(c *policy.Config) (out []Test) {
	if c == nil {
		return nil
	}
	processes := map[string]*policy.Resource{}
	for _, top := range c.Resources {
		if top.Kind == policy.Clone && len(top.Children) == 1 && track.SetsAttribute(&top.Children[0]) {
			processes[top.Children[0].ID] = &top.Children[0]
		}
	}
	for _, k := range c.Constraints {
		l := k.Location
		if len(processes) == 0 || l == nil || l.Resource == "" || len(l.Rules) == 0 {
			continue
		}
		score, _ := strconv.Atoi(strings.Replace(l.Rules[0].Score, "INFINITY", "1000000", 1))
		tests := attributeTests(l.Rules[0])
		var exempt []string
		for _, t := range tests {
			if t.Attribute == "#uname" {
				exempt = append(exempt, t.Value)
			}
		}
		for _, t := range tests {
			forbids := t.Operation == "ne" && l.Rules[0].Score == "-INFINITY"
			if p := processes[t.Attribute]; p != nil && (t.Operation == "eq" && score > 0 || forbids) && lookup.CloneOf(c, l.Resource) == "" {
				if track.ReportsFailures(p) || score >= decisiveScore {
					out = append(out, Test{Name: p.ID, Resource: l.Resource, Good: t.Value, Exempt: exempt, Forbids: forbids})
				}
			}
		}
	}
	return out
}

func attributeTests(r policy.Rule) (out []*policy.AttributeTest) {
	for _, c := range r.Conditions {
		if c.Attribute != nil {
			out = append(out, c.Attribute)
		} else if c.Rule != nil {
			out = append(out, attributeTests(*c.Rule)...)
		}
	}
	return out
}

// Failing has a sentence for each node that fails the test. What a stopped process has left behind is no result.
func (t Test) Failing(st *state.State) map[string]string {
	out := map[string]string{}
	for node := range st.Instances(t.Name) {
		if value, has := st.Nodes[node].Attributes[t.Name]; has && !strings.EqualFold(value, t.Good) && !slices.Contains(t.Exempt, node) {
			out[node] = fmt.Sprintf("%s fails the test %s (%[2]s = %s)", node, t.Name, plain.OneLine(value))
		}
	}
	return out
}

// Barred has a sentence for each node that a test forbids to one of some resources.
func Barred(st *state.State, resources map[string]bool) map[string]string {
	out := map[string]string{}
	for _, t := range All(st.Config.Policy) {
		if t.Forbids && resources[t.Resource] {
			maps.Copy(out, t.Failing(st))
		}
	}
	return out
}

// WithAllPassed is the state in which no test forbids a node.
func WithAllPassed(st *state.State, now time.Time) (_ *state.State, err error) {
	for _, t := range All(st.Config.Policy) {
		if !t.Forbids {
			continue
		}
		for node := range t.Failing(st) {
			if st, err = lookup.Imagine(st, state.Command{SetAttribute: &state.SetAttribute{Node: node, Name: t.Name, Value: t.Good}}, now); err != nil {
				return nil, err
			}
		}
	}
	return st, nil
}
