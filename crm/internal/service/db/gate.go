package db

import (
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// HeldOn returns the comparison for which a node's agent refuses to overwrite its data, if there is one.
func HeldOn(st *state.State, resource, node string) (held datagate.Comparison, is bool) {
	if n := st.Nodes[node]; n != nil {
		return datagate.Decode[datagate.Comparison](n.Attributes[resource+datagate.HeldSuffix])
	}
	return held, false
}

func keptData(st *state.State, resource string) (all []apitypes.KeptData) {
	for _, node := range mapkeys.Sorted(st.Nodes) {
		kept, _ := datagate.Decode[[]datagate.Kept](st.Nodes[node].Attributes[resource+datagate.KeptSuffix])
		for _, k := range kept {
			all = append(all, apitypes.KeptData{Node: node, Path: k.Path, Text: k.String()})
		}
	}
	return all
}

// Chosen returns the node that an operator has chosen as the primary and that is not promoted yet, or "".
func Chosen(st *state.State, c *policy.Resource) string {
	choice, _ := datagate.Decode[datagate.Choice](st.Attributes[c.ID+datagate.ChoiceSuffix])
	if choice.Taken && st.Attributes[choice.Record] != "" {
		return ""
	}
	return choice.Node
}

// OfOtherSite reports whether a record says that the database has followed another site.
func OfOtherSite(r apitypes.Replication) bool { return strings.HasPrefix(r.Primary, "site ") }
