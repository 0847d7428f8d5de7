package api

import (
	"encoding/json"
	"slices"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// ObjectionsAttribute is the attribute in which a node tells what keeps its kernel from balancing as configured.
const ObjectionsAttribute = "holdfast-balancing"

// ObjectionsText is that attribute's value.
func ObjectionsText(all []balance.Objection) string {
	if len(all) == 0 {
		return ""
	}
	text, _ := json.Marshal(all) // it has only strings and booleans
	return string(text)
}

// objection is one that a member has published.
type objection struct {
	balance.Objection
	node string
}

func (o objection) String() string { return o.node + ": " + o.Text }

func objectionsIn(st *state.State) (all []objection) {
	for _, name := range sortedKeys(st.Nodes) {
		var own []balance.Objection
		if n := st.Nodes[name]; n.Phase == state.PhaseMember && json.Unmarshal([]byte(n.Attributes[ObjectionsAttribute]), &own) == nil {
			for _, o := range own {
				all = append(all, objection{o, name})
			}
		}
	}
	return all
}

// droppedAfter says which virtual server would move from a node where it serves to one whose firewall is
// known to drop its clients, or "".
func droppedAfter(st *state.State, from, to []policy.Placement) string {
	all, present := objectionsIn(st), byResource(from)
	stopping := func(resource, node string) int {
		return slices.IndexFunc(all, func(o objection) bool { return o.node == node && slices.Contains(o.Stops, resource) })
	}
	for _, at := range arrivals(st, from, to) {
		if i := stopping(at.resource, at.node); i >= 0 && stopping(at.resource, present[at.resource][0].Node) < 0 {
			return at.resource + " would not serve on " + all[i].String()
		}
	}
	return ""
}

// ofObjections finds the directors that stop clients now.
func (b *statusBuilder) ofObjections() (out []Finding) {
	for _, o := range objectionsIn(b.state) {
		stopped := func(vs VirtualServer) bool { return vs.Director == o.node && slices.Contains(o.Stops, vs.Resource) }
		if i := slices.IndexFunc(b.out.VirtualServers, stopped); i >= 0 {
			out = append(out, Finding{Kind: FindingOther, Critical: true, Text: o.String(), Node: o.node, Resource: b.out.VirtualServers[i].Resource})
		}
	}
	return out
}
