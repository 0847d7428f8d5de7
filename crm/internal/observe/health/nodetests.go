package health

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// nodeTests finds the nodes that fail the test of a resource that they may run. It is critical where it runs.
func (b *builder) nodeTests() {
	st := b.state
	var ruledOut func(resource, node string) bool
	for _, t := range nodetest.All(st.Config.Policy) {
		if t.Forbids { // its check tells of that, and the resource leaves by itself
			continue
		}
		failing := t.Failing(st)
		if len(failing) > 0 && ruledOut == nil {
			ruledOut = policy.RuledOut(st.AsConfigured(b.now))
		}
		for _, node := range mapkeys.Sorted(failing) {
			if lookup.RunsOn(st, t.Resource, node) {
				b.critical(NodeTestFails, "%s runs on %s, and may not serve: %s", t.Resource, node, failing[node]).about(t.Resource, node)
			} else if !ruledOut(t.Resource, node) {
				b.warn(NodeTestFails, "%s, so %s may not serve there after a failover", failing[node], t.Resource).about(t.Resource, node)
			}
		}
	}
}

// unmanagedAndUnserved finds the unmanaged resources on a node where their tracked script has stopped along
// with its service, as in a standby. A script that still runs reports the fault itself.
func (b *builder) unmanagedAndUnserved() {
	st, current := b.state, b.decision.Plan.Current
	if !slices.ContainsFunc(current, func(p policy.Placement) bool { return p.Unmanaged }) {
		return
	}
	held := slices.DeleteFunc(slices.Clone(current), func(p policy.Placement) bool { return !p.Unmanaged })
	for _, t := range nodetest.Services(st, b.now) {
		for _, node := range lookup.ActiveNodes(st, held, t.Resource) {
			if !lookup.RunsOn(st, t.Script, node) && !lookup.RunsOn(st, t.Service, node) {
				b.critical(UnmanagedUnserved, "%s is unmanaged or in maintenance on %s, and may not serve: %s does not run there, and %s seems to test it", t.Resource, node, t.Service, t.Script).
					about(t.Resource, node)
			}
		}
	}
}
