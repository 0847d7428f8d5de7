package state

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/policy"
)

const keepDirected = 1000

// Directed says that a virtual server has been started on an address. Unlike a node's history it
// outlasts a stop and a boot.
type Directed struct {
	Resource string `json:"resource"`
	Address  string `json:"address"`
	First    bool   `json:"first,omitempty"` // no director came before its latest start
}

// noteDirector takes the result of an operation. A deleted virtual server on the same address counts as an
// earlier director, since it may be the same one under its former name.
func (t *transition) noteDirector(op *Operation, rec policy.OpRecord) {
	if !balances.of(op.Class, op.Type) || op.Action.Task != policy.TaskStart || failed(rec) {
		return
	}
	now := Directed{Resource: tree.BaseName(op.Action.HistoryID), Address: op.Action.Params["address"]}
	now.First = !slices.ContainsFunc(t.s.Directed, func(d Directed) bool {
		return d.Resource == now.Resource || d.Address == now.Address && tree.FindResource(t.s.Config.Policy, d.Resource) == nil
	})
	others := slices.DeleteFunc(slices.Clone(t.s.Directed), func(d Directed) bool { return d.Resource == now.Resource })
	t.s.Directed = bounded(others, keepDirected, now)
}

// HasFirstDirector reports whether a virtual server was started only once, and so knows all its connections.
func (s *State) HasFirstDirector(resource string) bool {
	return slices.ContainsFunc(s.Directed, func(d Directed) bool { return d.Resource == resource && d.First })
}
