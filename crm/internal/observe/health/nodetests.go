package health

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// ofNodeTests finds the nodes that fail the test of a resource that they may run. It is critical where it runs.
func ofNodeTests(st *state.State, now time.Time) (out []apitypes.Finding) {
	var ruledOut func(resource, node string) bool
	for _, t := range nodetest.All(st.Config.Policy) {
		if t.Forbids { // its check tells of that, and the resource leaves by itself
			continue
		}
		failing := t.Failing(st)
		if len(failing) > 0 && ruledOut == nil {
			ruledOut = policy.RuledOut(st.AsConfigured(now))
		}
		for _, node := range mapkeys.Sorted(failing) {
			f := apitypes.Finding{Kind: apitypes.FindingOther, Node: node, Resource: t.Resource}
			switch {
			case lookup.RunsOn(st, t.Resource, node):
				f.Critical, f.Text = true, fmt.Sprintf("%s runs on %s, and may not serve: %s", t.Resource, node, failing[node])
			case ruledOut(t.Resource, node):
				continue
			default:
				f.Text = fmt.Sprintf("%s, so %s may not serve there after a failover", failing[node], t.Resource)
			}
			out = append(out, f)
		}
	}
	return out
}
