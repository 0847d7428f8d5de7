package health

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/policy"
)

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
