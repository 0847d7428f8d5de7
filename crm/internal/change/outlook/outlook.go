// Package outlook asks the policy engine what the loss of each node would do. The health, the column CAN TAKE OVER
// and the choice of a synchronous replica all use its answer.
package outlook

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

type survey struct {
	preview.World
	st       *state.State
	now      *decide.Decision
	ruledOut func(resource, node string) bool
	out      backend.Outlook
}

// Of computes the outlook of a state. now is the decision on that state.
func Of(w preview.World, st *state.State, now *decide.Decision) (backend.Outlook, error) {
	s := &survey{World: w, st: st, now: now, ruledOut: policy.RuledOut(st.Allowed(w.Now))}
	s.out.Barred = map[lookup.Arrival]string{}
	placed := lookup.ByResource(now.Plan.Current)
	for _, c := range db.WithRecords(st.Config.Policy) {
		if err := s.tryReplicas(c.ID, placed[c.ID]); err != nil {
			return s.out, err
		}
	}
	for _, n := range now.Plan.Nodes {
		if slices.ContainsFunc(now.Plan.Current, func(p policy.Placement) bool { return p.Node == n.Name && lookup.Active(p) }) {
			if err := s.lose(n.Name); err != nil {
				return s.out, err
			}
		}
	}
	return s.out, nil
}

// without previews the loss of a node. The result is nil if other findings already say that nothing would be recovered.
func (s *survey) without(st *state.State, node string) (*preview.Preview, error) {
	lost, err := preview.Suppose(st, s.Cluster, []string{"node-fail=" + node}, s.Now)
	if err != nil || !lost.Quorum || decide.FencingSuspended(st) != "" && (st.InMaintenance() || !static.FencingUnneeded(st.Config.Policy)) || len(s.now.Exposed([]string{node})) > 0 {
		return nil, err
	}
	return s.Compare(st, s.now, lost.State)
}

// tryReplicas finds the replicas that would not replace their primary even if they had all of its data.
func (s *survey) tryReplicas(name string, instances []policy.Placement) error {
	primaries := lookup.PromotedNodes(instances)
	for _, replica := range instances {
		if len(primaries) != 1 || !lookup.Active(replica) || replica.Node == primaries[0] {
			continue
		}
		st := s.st
		for _, p := range lists.Filter(instances, func(p policy.Placement) bool { return p.Role == policy.RoleUnpromoted }) {
			st = s.With(st, state.Command{SetAttribute: &state.SetAttribute{Node: p.Node, Name: "master-" + name, Value: "800", Delete: p.Node != replica.Node}})
		}
		p, err := s.without(st, primaries[0])
		if p == nil {
			return err
		}
		down, followers := p.Down(), lookup.FollowersOfRole(st.Config.Policy, name)
		if i := slices.IndexFunc(down, func(other string) bool { return other == name || followers[other] }); i >= 0 {
			s.out.Barred[lookup.Arrival{Resource: name, Node: replica.Node}] = cmp.Or(reasons(p, down[i], []string{replica.Node}), name+" may not be promoted on "+replica.Node)
		}
	}
	return nil
}

// lose notes the services that would not come back. Of a group, or of a promoted role and its followers, it names one.
func (s *survey) lose(node string) error {
	p, err := s.without(s.st, node)
	if p == nil {
		return err
	}
	config, down := s.st.Config.Policy, p.Down()
	tops, named := decide.TopsOf(config), map[*policy.Resource]bool{}
	for _, name := range down {
		top, leader := tops.Of(name), state.FindResource(config, lookup.FollowsPromoted(config, name))
		follows := leader != nil && slices.ContainsFunc(down, func(other string) bool { return tops.Of(other) == leader })
		others := s.candidates(name, node)
		if named[top] || follows || len(others) == 0 {
			continue
		}
		named[top] = true
		loss := backend.Loss{Resource: name, Node: node}
		if len(s.out.Losses) < explained {
			loss.Why = reasons(p, name, others)
		}
		s.out.Losses = append(s.out.Losses, loss)
	}
	return nil
}

// explained is how many losses get a reason. Each reason may cost a decision.
const explained = 20

// candidates are the available nodes on which the configuration allows a resource. There are none for a resource that
// is pinned to the lost node.
func (s *survey) candidates(name, lost string) (nodes []string) {
	config := s.st.Config.Policy
	for _, n := range s.now.Plan.Nodes {
		available := n.Online && !n.Unclean && !n.KeptEmpty() && !n.Shutdown && !n.Maintenance
		if available && n.Name != lost && !s.ruledOut(name, n.Name) && !db.Banned(config, state.FindResource(config, name), n.Name) {
			nodes = append(nodes, n.Name)
		}
	}
	return nodes
}

// reasons says why a resource does not start on some nodes, or is not promoted there.
func reasons(p *preview.Preview, name string, nodes []string) string {
	for _, b := range lookup.Blocked(p.After) {
		if state.BaseName(b.Resource) == name && slices.Contains(nodes, b.Node) && len(b.Reasons) > 0 {
			return b.Reasons[0].Text
		}
	}
	x, err := policy.Explain(p.After.Input, name, "")
	if err != nil {
		return ""
	}
	texts := map[string]bool{}
	for _, v := range x.Nodes {
		why := v.Why
		if v.Word == policy.Chosen {
			why = v.Role
		}
		if len(why) > 0 && slices.Contains(nodes, v.Node) {
			texts[why[0].Text] = true
		}
	}
	return strings.Join(mapkeys.Sorted(texts)[:min(len(texts), 3)], "; ")
}
