package api

import (
	"encoding/json"
	"slices"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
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

// unguardedTables warns whoever begins a maintenance or unmanages a virtual server, perhaps for work on the firewall, of what a reload then does.
func unguardedTables(st *state.State, cmd state.Command) []string {
	on := func(set *bool) bool { return set != nil && *set }
	is := func(set *string, value string) bool { return set != nil && *set == value }
	unmanages := cmd.SetResource != nil && is(cmd.SetResource.Managed, "false")
	v := lb.View{State: st}
	var names []string
	for _, r := range v.VirtualServers() {
		s, _ := v.InUse(r)
		director := v.Director(r.ID)
		if s.Method == "nat" && director != "" && (cmd.SetCluster != nil && on(cmd.SetCluster.Maintenance) ||
			cmd.SetNode != nil && on(cmd.SetNode.Maintenance) && cmd.SetNode.Node == director ||
			(unmanages || cmd.SetResource != nil && is(cmd.SetResource.Maintenance, "true")) && state.Descendants(v.Find(cmd.SetResource.Resource))[r.ID]) {
			names = append(names, r.ID+" on "+director)
		}
	}
	if names == nil {
		return nil
	}
	if unmanages {
		return []string{"while it is not managed, a reload of the firewall that flushes the ruleset resets the connections of " + plain.Few(names, 4) + "; at other times they go on"}
	}
	return []string{"in maintenance, a reload of the firewall that flushes the ruleset stops " + plain.Few(names, 4) + " until the maintenance ends; at other times it is repaired at once"}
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
