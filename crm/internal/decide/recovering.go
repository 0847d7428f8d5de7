package decide

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// The engine restarts a failed clone instance in place. A resource that runs with and after the clone waits for
// that restart, which takes a whole stop timeout if the instance hangs. So while such a resource has to start,
// the clone is banned from the node of the failure: the instance only stops, and the resource starts beside a
// healthy one. The next plan starts the instance again.
//
// Invariants:
//
//   - No constraint is weakened: the engine orders all actions.
//   - No additional resource stops, and only instances of clones that are not promotable start later.

// InstanceFailed is the cause of these bans.
const InstanceFailed finding.Code = "instance-failed"

func plainClone(r *policy.Resource) bool { return r != nil && r.Kind == policy.Clone && !promotable(r) }

func failedInstance(x policy.Placement) bool {
	return x.Failed && state.BaseName(x.Resource) != x.Resource
}

// recovering returns the failed instances that the plan restarts while a colocated resource has to start.
func (p *placer) recovering() (out []Unfit) {
	if !slices.ContainsFunc(p.Plan.Current, failedInstance) {
		return nil
	}
	planned, starting, awaited := changesOf(p.Plan), map[*policy.Resource]bool{}, map[*policy.Resource]bool{}
	for c := range planned {
		if top := p.tops[c.primitive]; c.task == policy.TaskStart && top != nil && top.Kind != policy.Clone {
			starting[top] = true
		}
	}
	for _, tie := range state.Ties(p.Input.Config) {
		if with := p.tops[tie.With]; !tie.Apart && starting[p.tops[tie.Resource]] && plainClone(with) {
			awaited[with] = true
		}
	}
	for _, x := range p.Plan.Current {
		if name := state.BaseName(x.Resource); x.Failed && awaited[p.tops[name]] && planned[change{policy.TaskStart, name, x.Node}] {
			out = append(out, Unfit{x.Node, name, InstanceFailed, name + " has failed on " + x.Node + ", and restarts after its dependent resources have moved"})
		}
	}
	return out
}

// postpones reports whether a ban postpones the restart of an instance that is related to a resource.
func (p *placer) postpones(b ban, resource string) bool {
	return b.Why == InstanceFailed && p.related.Of(p.s, b.Resource) == p.related.Of(p.s, resource)
}

// required returns the placements that a plan with some bans must match: all but the postponed instances.
func (p *placer) required(bans []ban) []policy.Placement {
	return slices.DeleteFunc(slices.Clone(p.Plan.Placement), func(x policy.Placement) bool {
		return plainClone(p.tops.Of(x.Resource)) && slices.ContainsFunc(bans, func(b ban) bool { return b.Node == x.Node && p.postpones(b, x.Resource) })
	})
}

// needingRestart returns the primitives for which a plan must not postpone a restart: those that would have
// restarted with the instance but remain on its node, and clones that would start or promote an instance elsewhere.
func (p *placer) needingRestart(bans []ban, plan *policy.Plan) (out []string) {
	if bans[0].Why != InstanceFailed {
		return nil
	}
	before, after := changesOf(p.Plan), changesOf(plan)
	for _, x := range plan.Placement {
		name := state.BaseName(x.Resource)
		start, promote := change{policy.TaskStart, name, x.Node}, change{policy.TaskPromote, name, x.Node}
		begins := before[start] || before[promote] || after[start] || after[promote]
		if top := p.tops[name]; top != nil && begins && slices.ContainsFunc(bans, func(b ban) bool {
			return p.postpones(b, name) && (b.Node == x.Node || top.Kind == policy.Clone)
		}) {
			out = append(out, name)
		}
	}
	return out
}
