package api

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// A test of the network, or a tracked script with a weight, only makes a resource prefer the nodes that pass
// it. It forbids none, since the test itself may be wrong. So the engine sees no fault in a resource on a node
// that fails, and it is for the status and the operator's commands to object. A tracked script without a weight
// forbids the nodes that fail it; a command that leaves only such nodes names that as the cause.

// nodeTest is a cloned process that sets the node attribute of its own name, by which a location prefers nodes.
type nodeTest struct {
	name, resource string
	good           string   // the value that the location prefers
	exempt         []string // nodes that the rule names: it does not go by their results
	forbids        bool     // the location bans the other nodes, as for a tracked script without a weight
}

// decisiveScore is one that no usual preference or stickiness stands against.
const decisiveScore = 10000

// nodeTests finds the tests whose failure is a fault: they outweigh all else, or have a check that reports it.
// Others may well fail on every node but one.
func nodeTests(c *policy.Config) (out []nodeTest) {
	if c == nil {
		return nil
	}
	processes := map[string]*policy.Resource{}
	for _, top := range c.Resources {
		if top.Kind == policy.Clone && len(top.Children) == 1 && top.Children[0].Class == agents.BuiltIn && top.Children[0].Type == "process" {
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
			if p := processes[t.Attribute]; p != nil && (t.Operation == "eq" && score > 0 || forbids) && cloneOf(c, l.Resource) == "" {
				checked := slices.ContainsFunc(p.Operations.List, func(op policy.Op) bool { return op.Check() != "" })
				if checked || score >= decisiveScore {
					out = append(out, nodeTest{name: p.ID, resource: l.Resource, good: t.Value, exempt: exempt, forbids: forbids})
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

// failing has a sentence for each node that fails the test. What a stopped process has left behind is no result.
func (t nodeTest) failing(st *state.State) map[string]string {
	out := map[string]string{}
	for node := range st.Instances(t.name) {
		if value, has := st.Nodes[node].Attributes[t.name]; has && !strings.EqualFold(value, t.good) && !slices.Contains(t.exempt, node) {
			out[node] = fmt.Sprintf("%s fails the test %s (%[2]s = %s)", node, t.name, plain.OneLine(value))
		}
	}
	return out
}

// failedTests names the resources that move to a node which fails their test or their clone's check, from one that does not.
func failedTests(st *state.State, moves []Movement) []string {
	if out := toFailingNodes(st, moves); len(out) > 0 {
		return out
	}
	return toFailingInstances(st, moves)
}

// toFailingNodes is [failedTests] without the checks of clones.
func toFailingNodes(st *state.State, moves []Movement) (out []string) {
	for _, t := range nodeTests(st.Config.Policy) {
		failing, parts := t.failing(st), state.Descendants(state.FindResource(st.Config.Policy, t.resource))
		fails := func(p policy.Placement) bool { return failing[p.Node] != "" }
		for _, m := range moves {
			if at := slices.IndexFunc(m.To, fails); at >= 0 && parts[m.Resource] && len(m.From) > 0 && !slices.ContainsFunc(m.From, fails) {
				out = append(out, fmt.Sprintf("%s may not serve on %s: %s", t.resource, m.To[at].Node, failing[m.To[at].Node]))
				break
			}
		}
	}
	return out
}

// barredByTests has a sentence for each node that a test forbids to one of some resources.
func barredByTests(st *state.State, resources map[string]bool) map[string]string {
	out := map[string]string{}
	for _, t := range nodeTests(st.Config.Policy) {
		if t.forbids && resources[t.resource] {
			maps.Copy(out, t.failing(st))
		}
	}
	return out
}

// withTestsPassed is the state in which no test forbids a node.
func withTestsPassed(st *state.State, now time.Time) (_ *state.State, err error) {
	for _, t := range nodeTests(st.Config.Policy) {
		if !t.forbids {
			continue
		}
		for node := range t.failing(st) {
			if st, err = imagine(st, state.Command{SetAttribute: &state.SetAttribute{Node: node, Name: t.name, Value: t.good}}, now); err != nil {
				return nil, err
			}
		}
	}
	return st, nil
}

// ofNodeTests finds the nodes that fail the test of a resource that they may run. It is critical where it runs.
func ofNodeTests(st *state.State, now time.Time) (out []Finding) {
	var ruledOut func(resource, node string) bool
	for _, t := range nodeTests(st.Config.Policy) {
		if t.forbids { // its check tells of that, and the resource leaves by itself
			continue
		}
		failing := t.failing(st)
		if len(failing) > 0 && ruledOut == nil {
			ruledOut = policy.RuledOut(st.AsConfigured(now))
		}
		for _, node := range mapkeys.Sorted(failing) {
			f := Finding{Kind: FindingOther, Node: node, Resource: t.resource}
			switch {
			case runsOn(st, t.resource, node):
				f.Critical, f.Text = true, fmt.Sprintf("%s runs on %s, and may not serve: %s", t.resource, node, failing[node])
			case ruledOut(t.resource, node):
				continue
			default:
				f.Text = fmt.Sprintf("%s, so %s may not serve there after a failover", failing[node], t.resource)
			}
			out = append(out, f)
		}
	}
	return out
}

// runsOn reports whether a part of a resource runs on a node.
func runsOn(st *state.State, resource, node string) bool {
	for part := range state.Descendants(state.FindResource(st.Config.Policy, resource)) {
		if _, runs := st.Instances(part)[node]; runs {
			return true
		}
	}
	return false
}

// stillCounts says that leaving a test alone does not pause it, or is "" for a resource whose attribute no location reads.
func stillCounts(c *policy.Config, rsc *policy.Resource) string {
	parts := state.Descendants(rsc)
	for _, k := range c.Constraints {
		if k.Location == nil || k.Location.Resource == "" {
			continue
		}
		read := map[string][]string{}
		noteTested(read, k.Location.Rules...)
		if slices.ContainsFunc(mapkeys.Sorted(read), func(name string) bool { return parts[name] }) {
			return fmt.Sprintf("%s goes on running, and its results still move or stop %s; 'crm resource maintenance %[2]s on' keeps that in place", rsc.ID, k.Location.Resource)
		}
	}
	return ""
}
