package decide

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/service/reach"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// A resource with the argument reaches goes by the nodes' pings. Its bans are dropped like all others if nothing
// else can take it, so a dead router stops nothing.
//
// Invariants:
//
//   - It leaves a node only for an address that this node surely does not reach, and another one surely does.
//   - While it is well, it moves to no node that is not sure of all its addresses, unless it has to leave.

// doubtfulNeeds leaves out the resources whose addresses all members reach.
func doubtfulNeeds(s *state.State) []reach.Need {
	return slices.DeleteFunc(reach.Needs(s.Config.Policy), func(need reach.Need) bool {
		for _, n := range s.Nodes {
			if n.Phase == state.PhaseMember && slices.ContainsFunc(need.Addresses, func(a string) bool { return reach.Of(n.Attributes, a) != reach.Yes }) {
				return false
			}
		}
		return true
	})
}

// cutOff returns the nodes that reach fewer of a resource's addresses than one that could take it.
func (p *placer) cutOff() (out []Unfit) {
	if len(p.needs) == 0 {
		return nil
	}
	exposed := p.exposedNodes()
	others := slices.DeleteFunc(slices.Clone(p.Plan.Nodes), func(n policy.NodeView) bool {
		return !n.Online || n.Standby || n.Maintenance || slices.Contains(exposed, n.Name)
	})
	homes := p.homes()
	for _, need := range p.needs {
		before := len(out)
		for _, n := range p.Plan.Nodes {
			if n.Online && slices.ContainsFunc(others, func(o policy.NodeView) bool { return p.leads(o.Name, n.Name, need.Addresses) }) {
				out = append(out, Unfit{n.Name, need.Top.ID, NotReached, p.unreached(n.Name, need.Addresses)})
			}
		}
		for _, node := range exposed { // nothing may start there, so nothing leaves for it
			if len(out) > before && !homes[TopOn{p.tops[need.Top.ID], node}] {
				out = append(out, Unfit{node, need.Top.ID, NotReached, p.Unprotected(node)})
			}
		}
	}
	return out
}

// homes are where resources run; of a promotable one only the promoted role counts. The node "" stands for any.
func (p *placer) homes() map[TopOn]bool {
	out := map[TopOn]bool{}
	for _, x := range p.Plan.Current {
		if top := p.tops.Of(x.Resource); x.Role == policy.RoleStarted || x.Role == policy.RolePromoted {
			out[TopOn{top, x.Node}], out[TopOn{Top: top}] = true, true
		}
	}
	return out
}

// leads reports whether a node surely reaches more addresses than another.
func (p *placer) leads(node, other string, addresses []string) bool {
	lead := 0
	for _, address := range addresses {
		switch own, theirs := p.result(node, address), p.result(other, address); {
		case own == reach.Yes && theirs == reach.No:
			lead++
		case own != reach.Yes && theirs == reach.Yes:
			lead--
		}
	}
	return lead > 0
}

// unproven returns the nodes that a resource which is well shall not move to.
func (p *placer) unproven() (out []Unfit) {
	if len(p.needs) == 0 {
		return nil
	}
	homes, troubled := p.homes(), map[string]bool{}
	for _, x := range p.Plan.Current {
		if n := p.s.Nodes[x.Node]; n != nil && (x.Failed || n.Phase != state.PhaseMember) { // a failover chooses freely
			troubled[p.related.Of(p.s, x.Resource)] = true
		}
	}
	for _, need := range p.needs {
		top := p.tops[need.Top.ID]
		if !homes[TopOn{Top: top}] || troubled[p.related.Of(p.s, top.ID)] || top.Kind == policy.Clone && !promotable(top) {
			continue
		}
		for _, n := range p.Plan.Nodes {
			if why := p.unreached(n.Name, need.Addresses); why != "" && n.Online && !homes[TopOn{top, n.Name}] {
				out = append(out, Unfit{n.Name, need.Top.ID, reachUnproven, why})
			}
		}
	}
	return out
}

// reachUnproven is a cause of bans. The status does not show it.
const reachUnproven finding.Code = "reach-unproven"

func (p *placer) result(node, address string) reach.Result {
	if n := p.s.Nodes[node]; n != nil {
		return reach.Of(n.Attributes, address)
	}
	return ""
}

// unreached says which addresses a node does not reach, or else which it is not sure of. It is "" if it reaches all.
func (p *placer) unreached(node string, addresses []string) string {
	var failed, open []string
	for _, address := range addresses {
		if result := p.result(node, address); result == reach.No {
			failed = append(failed, address)
		} else if result != reach.Yes {
			open = append(open, address)
		}
	}
	switch {
	case failed != nil:
		return node + " does not reach " + plain.Few(failed, 3)
	case open != nil:
		return node + " has not yet been able to ping " + plain.Few(open, 3) + " for five consecutive seconds"
	}
	return ""
}

func promotable(r *policy.Resource) bool {
	return r.Kind == policy.Clone && static.Lookup(r.Meta, "promotable").May(policy.IsTrue)
}
