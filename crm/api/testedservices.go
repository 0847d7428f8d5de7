package api

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// testedService is a cloned primitive that the tracked script of a resource seems to test. Mostly no constraint
// ties the two, so the engine does not know that the resource serves nobody without it.
type testedService struct{ service, script, resource string }

func testedServices(st *state.State, now time.Time) (out []testedService) {
	c := st.Config.Policy
	scripts := precheck.Scripts(st, now)
	if len(scripts) == 0 {
		return nil
	}
	clones := &policy.Config{Resources: slices.DeleteFunc(slices.Clone(c.Resources), func(r policy.Resource) bool { return r.Kind != policy.Clone })}
	for _, t := range nodeTests(c) {
		state.EachResource(clones, func(r *policy.Resource) {
			if r.Kind != policy.Primitive || scripts[r.ID] != nil {
				return
			}
			for _, script := range scripts[t.name] {
				if found := (testedService{r.ID, t.name, t.resource}); script.Tests(r) && !slices.Contains(out, found) {
					out = append(out, found)
				}
			}
		})
	}
	return out
}

// unorderedServices advises an order for each tested service that a change leaves without one, unless that was so before.
func unorderedServices(before, after *state.State, now time.Time) (notes []string) {
	unordered := func(st *state.State) []testedService {
		return slices.DeleteFunc(testedServices(st, now), func(t testedService) bool { return t.ordered(st.Config.Policy) })
	}
	known := unordered(before)
	for _, t := range unordered(after) {
		if !slices.Contains(known, t) {
			notes = append(notes, fmt.Sprintf(`%s seems to test %s, which a standby or shutdown may stop before %s has left; add an order with first = %[2]s, then = %[3]s and kind = "Optional", and another with then = %[1]s`,
				t.script, t.service, t.resource))
		}
	}
	return notes
}

// ordered reports whether an order ties the service to a part of the resource. Beside one in the other direction,
// the advised one would make a loop.
func (t testedService) ordered(c *policy.Config) bool {
	service, parts := state.Descendants(state.FindResource(c, cloneOf(c, t.service))), withVirtualServers(c, t.resource)
	return slices.ContainsFunc(c.Constraints, func(k policy.Constraint) bool {
		return k.Order != nil && (service[k.Order.First] && parts[k.Order.Then] || parts[k.Order.First] && service[k.Order.Then])
	})
}

// ofHeldUnserved finds the resources that are left alone on a node where their tracked script has stopped along
// with its service, as in a standby. A script that still runs reports the fault itself.
func (b *statusBuilder) ofHeldUnserved() (out []Finding) {
	st, current := b.state, b.decision.Plan.Current
	if !slices.ContainsFunc(current, func(p policy.Placement) bool { return p.Unmanaged }) {
		return nil
	}
	held := slices.DeleteFunc(slices.Clone(current), func(p policy.Placement) bool { return !p.Unmanaged })
	for _, t := range testedServices(st, b.now) {
		for _, node := range activeNodes(st, held, t.resource) {
			if !runsOn(st, t.script, node) && !runsOn(st, t.service, node) {
				out = append(out, Finding{
					Kind: FindingOther, Node: node, Resource: t.resource, Critical: true,
					Text: fmt.Sprintf("%s is unmanaged or in maintenance on %s, and may not serve: %s does not run there, and %s seems to test it", t.resource, node, t.service, t.script),
				})
			}
		}
	}
	return out
}
