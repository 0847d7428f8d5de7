package health

import (
	"encoding/json"
	"slices"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// ObjectionsAttribute is the attribute in which a node tells what keeps its kernel from balancing as configured.
const ObjectionsAttribute = state.ObjectionsAttribute

// ObjectionsText is that attribute's value.
func ObjectionsText(all []balance.Objection) string {
	if len(all) == 0 {
		return ""
	}
	text, _ := json.Marshal(all) // it has only strings and booleans
	return string(text)
}

// Objection is one that a member has published.
type Objection struct {
	state.Objection
	Node string
}

func (o Objection) String() string { return o.Node + ": " + o.Text }

func ObjectionsIn(st *state.State) (all []Objection) {
	for _, name := range mapkeys.Sorted(st.Nodes) {
		for _, o := range st.Nodes[name].Objections() {
			all = append(all, Objection{o, name})
		}
	}
	return all
}

func (o Objection) StopsOn(resource, node string) bool {
	return o.Node == node && slices.Contains(o.Stops, resource)
}

// ofObjections finds the directors that stop clients now.
func (b *statusBuilder) ofObjections() (out []apitypes.Finding) {
	for _, o := range ObjectionsIn(b.state) {
		stopped := func(vs apitypes.VirtualServer) bool { return o.StopsOn(vs.Resource, vs.Director) }
		if i := slices.IndexFunc(b.out.VirtualServers, stopped); i >= 0 {
			out = append(out, apitypes.Finding{Kind: apitypes.FindingOther, Critical: true, Text: o.String(), Node: o.Node, Resource: b.out.VirtualServers[i].Resource})
		}
	}
	return out
}
