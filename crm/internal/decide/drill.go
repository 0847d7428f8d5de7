package decide

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// duringDrill returns the configuration by which a standby site decides. In a drill the site's ticket stays revoked,
// but the databases are promoted without it.
//
// Invariant: until the drill's writes are discarded, nothing runs through which production clients reach the databases.
func duringDrill(s *state.State, c *policy.Config) *policy.Config {
	drill, ticket := s.SiteDrill(), s.SiteTicket()
	if drill.Phase == "" {
		return c
	}
	out := *c
	out.Constraints = slices.DeleteFunc(slices.Clone(c.Constraints), func(k policy.Constraint) bool { return k.Ticket != nil && k.Ticket.Ticket == ticket })
	require := func(need state.TicketNeed) {
		k := &policy.Ticket{ID: "drill-" + need.Resource, Ticket: ticket, Resource: need.Resource, LossPolicy: need.LossPolicy}
		if need.Promoted {
			k.ID, k.ResourceRole = k.ID+"-promoted", string(policy.RolePromoted)
		}
		if !slices.ContainsFunc(out.Constraints, func(other policy.Constraint) bool { return other.ID() == k.ID }) {
			out.Constraints = append(out.Constraints, policy.Constraint{Ticket: k})
		}
	}
	for _, name := range frontsOf(c, mapkeys.Sorted(drill.Forks)) {
		require(state.TicketNeed{Resource: name, LossPolicy: "stop"})
	}
	for _, need := range state.TicketNeeds(c) {
		switch {
		case need.Ticket != ticket:
		case !slices.ContainsFunc(need.Primitives, drill.Detaches):
			require(need)
		case drill.Phase != protocol.DrillRunning:
			need.LossPolicy = "demote" // the end of a drill is no reason for fencing
			require(need)
		}
	}
	return &out
}

// frontsOf lists the top-level resources that may lead clients to some databases: those that depend on a database, and
// the addresses on which a database depends. Any agent may publish an address, so all dependents count.
func frontsOf(c *policy.Config, databases []string) (fronts []string) {
	d, own, dependents := dependenceOf(c), map[string]bool{}, map[string]bool{}
	for _, name := range databases {
		own[d.Top(name)] = true
		d.Mark(dependents, name)
		for _, k := range c.Constraints {
			reported := func(attribute string) bool {
				return attribute == "master-"+name || strings.HasPrefix(attribute, name+"-")
			}
			if l := k.Location; l != nil && slices.ContainsFunc(policy.TestedAttributes(l.Rules...), reported) {
				for _, placed := range append(static.SetNames(l.Sets), l.Resource) {
					d.Mark(dependents, placed)
				}
			}
		}
	}
	addresses := map[string]bool{}
	state.EachResource(c, func(r *policy.Resource) {
		addresses[d.Top(r.ID)] = addresses[d.Top(r.ID)] || (trait.Address | trait.Balancer).Of(r)
		if trait.Balancer.Of(r) && static.Lookup(r.Params, "servers").May(func(name string) bool { return own[d.Top(name)] }) {
			d.Mark(dependents, r.ID)
		}
	})
	for _, top := range c.Resources {
		followers := map[string]bool{}
		d.Mark(followers, top.ID)
		needed := slices.ContainsFunc(databases, func(name string) bool { return followers[d.Top(name)] })
		if !own[top.ID] && (needed && addresses[top.ID] || !needed && dependents[top.ID]) {
			fronts = append(fronts, top.ID)
		}
	}
	return fronts
}
