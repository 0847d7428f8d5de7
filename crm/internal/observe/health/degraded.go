package health

import (
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// ofDegraded finds what runs and is not as it should be, by its agent's or its check's last word.
func ofDegraded(st *state.State) []apitypes.Finding {
	var out []apitypes.Finding
	for _, node := range mapkeys.Sorted(st.Nodes) {
		n := st.Nodes[node]
		if n.Phase != state.PhaseMember {
			continue
		}
		for _, name := range mapkeys.Sorted(n.History) {
			why := lookup.WhyDegraded(n.History[name])
			f := apitypes.Finding{Kind: apitypes.FindingDegraded, Text: name + " on " + node + " is degraded: " + why, Node: node, Resource: state.BaseName(name)}
			if strings.HasPrefix(why, policy.CheckNotPassed) {
				f.Kind = apitypes.FindingUnproven
			}
			if why != "" {
				f.Critical = db.TakesNoWrites(st, f.Resource, node)
				out = append(out, f)
			}
		}
	}
	return out
}

// DegradedInstances has a sentence for each degraded resource on a member.
func DegradedInstances(st *state.State) []string {
	var out []string
	for _, f := range ofDegraded(st) {
		out = append(out, f.Text)
	}
	return out
}
