package health

import (
	"fmt"
	"slices"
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

// ofHeldUnserved finds the resources that are left alone on a node where their tracked script has stopped along
// with its service, as in a standby. A script that still runs reports the fault itself.
func (b *statusBuilder) ofHeldUnserved() (out []apitypes.Finding) {
	st, current := b.state, b.decision.Plan.Current
	if !slices.ContainsFunc(current, func(p policy.Placement) bool { return p.Unmanaged }) {
		return nil
	}
	held := slices.DeleteFunc(slices.Clone(current), func(p policy.Placement) bool { return !p.Unmanaged })
	for _, t := range nodetest.Services(st, b.now) {
		for _, node := range lookup.ActiveNodes(st, held, t.Resource) {
			if !lookup.RunsOn(st, t.Script, node) && !lookup.RunsOn(st, t.Service, node) {
				out = append(out, apitypes.Finding{
					Kind: apitypes.FindingOther, Node: node, Resource: t.Resource, Critical: true,
					Text: fmt.Sprintf("%s is unmanaged or in maintenance on %s, and may not serve: %s does not run there, and %s seems to test it", t.Resource, node, t.Service, t.Script),
				})
			}
		}
	}
	return out
}
