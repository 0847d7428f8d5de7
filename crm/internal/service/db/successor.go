package db

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// Successor is a replica that has to become synchronous before it is promoted.
type Successor struct {
	Database *policy.Resource
	Node     string
}

// SuccessorOf finds one, if a clone is such a database and its agent knows nothing against the node's replica.
func SuccessorOf(st *state.State, clone, node string) (Successor, bool) {
	top, n := state.FindResource(st.Config.Policy, clone), st.Nodes[node]
	if top == nil || len(top.Children) != 1 || n == nil {
		return Successor{}, false
	}
	c := &top.Children[0]
	fit := n.Attributes[c.ID+"-serves"] != "" && n.Attributes[c.ID+"-hindered"] == "" && n.Attributes[c.ID+"-detached"] == ""
	next := Successor{c, node}
	primary := ReadReplication(st, c).Primary
	return next, fit && trait.OneSuccessor.Of(c) && !Replicates(c, "async") && primary != "" && primary != node && !next.Ready(st)
}

// Ready says whether the replica may be promoted.
func (n Successor) Ready(st *state.State) bool {
	node := st.Nodes[n.Node]
	return node != nil && node.Attributes["master-"+n.Database.ID] != "" && slices.Contains(ReadReplication(st, n.Database).Replicas, n.Node)
}

// Supposed is the state in which it may.
func (n Successor) Supposed(st *state.State) *state.State {
	out, node := *st, *st.Nodes[n.Node]
	out.Attributes, out.Nodes, node.Attributes = maps.Clone(st.Attributes), maps.Clone(st.Nodes), maps.Clone(node.Attributes)
	record, _ := json.Marshal(map[string]any{"primary": ReadReplication(st, n.Database).Primary, "may": []string{n.Node}}) // texts always can be
	out.Attributes["postgres-"+n.Database.ID] = string(record)
	node.Attributes["master-"+n.Database.ID] = "800"
	out.Nodes[n.Node] = &node
	return &out
}

// WantedAttribute returns the name of the node attribute that asks a primary to make that node's replica synchronous.
func WantedAttribute(database string) string { return database + "-wanted" }
