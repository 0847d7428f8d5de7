package lookup

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// BlockedUnexpectedly is [Blocked] without the starts and promotions that wait for a ticket which the cluster does not
// hold, directly or through another resource. That is the normal state of a standby site.
func BlockedUnexpectedly(s *state.State, d *decide.Decision) []policy.Blocked {
	_, blocked := AwaitingTickets(s, d)
	return blocked
}

// AwaitingTickets returns the resources that wait for such a ticket, and the actions that are blocked for other reasons.
func AwaitingTickets(s *state.State, d *decide.Decision) (idle map[string]bool, blocked []policy.Blocked) {
	c := s.InForce()
	idle, blocked = map[string]bool{}, Blocked(d)
	for _, need := range state.TicketNeeds(c) {
		if !s.Tickets[need.Ticket].Held() {
			maps.Copy(idle, state.Descendants(state.FindResource(c, need.Resource)))
		}
	}
	for before := -1; len(idle) > 0 && len(blocked) != before; {
		before = len(blocked)
		blocked = slices.DeleteFunc(blocked, func(b policy.Blocked) bool {
			name := state.BaseName(b.Resource)
			waits := decide.Begins(b.Task) && slices.ContainsFunc(b.Reasons, func(why policy.Reason) bool {
				return why.Rule == "ticket" && !s.Tickets[why.Object].Held() ||
					slices.ContainsFunc(awaited(c, name, why), func(other string) bool { return other != name && idle[other] })
			})
			idle[name] = idle[name] || waits
			return waits
		})
	}
	return idle, blocked
}

// awaited returns the resources that a primitive waits for according to one reason, with their members.
func awaited(c *policy.Config, primitive string, why policy.Reason) (names []string) {
	add := func(name string) {
		names = slices.AppendSeq(names, maps.Keys(state.Descendants(state.FindResource(c, state.BaseName(name)))))
	}
	switch why.Rule {
	case "blocked-by", "order":
		add(why.Object)
	case "colocation-waits":
		state.EachResource(c, func(r *policy.Resource) {
			at := slices.IndexFunc(r.Children, func(member policy.Resource) bool { return member.ID == primitive })
			for _, earlier := range r.Children[:max(at, 0)] {
				add(earlier.ID)
			}
		})
		for _, tie := range state.Ties(c) {
			if tie.Mandatory && !tie.Apart && state.Descendants(state.FindResource(c, tie.Resource))[primitive] {
				add(tie.With)
			}
		}
	}
	return names
}
