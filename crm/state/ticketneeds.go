package state

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// TicketNeed is the dependency of one resource on a ticket.
type TicketNeed struct {
	Ticket     string
	Resource   string
	Primitives []string // of Resource
	Promoted   bool     // the constraint names the promoted role
	LossPolicy string   // never empty
}

// OnlyPromotion reports whether the resource may run unpromoted without the ticket.
func (n TicketNeed) OnlyPromotion() bool { return n.Promoted && n.LossPolicy != "stop" }

// TicketNeeds lists the ticket constraints of a configuration, with sets, tags and templates expanded.
func TicketNeeds(c *policy.Config) (out []TicketNeed) {
	var resources map[string]*policy.Resource
	add := func(t *policy.Ticket, name, role string) {
		r := resources[tree.BaseName(name)]
		if r == nil {
			return
		}
		need, fallback := TicketNeed{Ticket: t.Ticket, Resource: r.ID}, "stop"
		if strings.EqualFold(role, string(policy.RolePromoted)) || strings.EqualFold(role, "Master") {
			need.Promoted, fallback = true, "demote"
		}
		need.LossPolicy = cmp.Or(strings.ToLower(t.LossPolicy), fallback)
		tree.EachPrimitive([]policy.Resource{*r}, func(p, _ *policy.Resource) { need.Primitives = append(need.Primitives, p.ID) })
		out = append(out, need)
	}
	for _, written := range c.Constraints {
		if written.Ticket == nil {
			continue
		}
		if resources == nil {
			resources, _ = tree.Index(c)
		}
		for _, k := range tree.SpelledOut(written, c, resources) {
			add(k.Ticket, k.Ticket.Resource, k.Ticket.ResourceRole)
			for _, set := range k.Sets() {
				for _, name := range set.Resources {
					add(k.Ticket, name, set.Role)
				}
			}
		}
	}
	return out
}

// TicketNames returns the sorted names of the tickets that were ever set, or that a resource or job depends on.
func (s *State) TicketNames() []string {
	names := mapkeys.Sorted(s.Tickets)
	for _, need := range TicketNeeds(s.InForce()) {
		names = append(names, need.Ticket)
	}
	for _, j := range s.Jobs.Jobs {
		if j.Ticket != "" {
			names = append(names, j.Ticket)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// UnusableTickets returns the names of the stored tickets under which nothing may start.
func (s *State) UnusableTickets() []string {
	return slices.DeleteFunc(mapkeys.Sorted(s.Tickets), func(name string) bool { return s.Tickets[name].Usable() })
}
