package follow

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// ticket returns the name of the ticket that the change is about, or "".
func (f *Follower) ticket() string {
	if name, found := strings.CutPrefix(f.object, apitypes.TicketObject); found {
		return name
	}
	return ""
}

// releasesTicket reports whether a command revokes a ticket or puts it in standby.
func releasesTicket(c *state.SetTicket) bool {
	return c != nil && (c.Delete || c.Granted != nil && !*c.Granted || c.Standby != nil && *c.Standby)
}

// addTicketParts makes the resources that depend on the change's ticket part of the change.
func (f *Follower) addTicketParts(s *state.State) {
	for _, need := range state.TicketNeeds(s.InForce()) {
		for _, name := range need.Primitives {
			f.parts[name] = f.parts[name] || need.Ticket == f.ticket()
		}
	}
}

// awaitRelease adds the users of a released ticket that need an operator to held, and notes the others in f.releasing.
//
// Invariant: a revocation is not reported as done while anything may be active under the ticket, because the
// operator's next step is to grant it to another site.
func (f *Follower) awaitRelease(s *state.State, d *decide.Decision, held []policy.Blocked) []policy.Blocked {
	name := f.ticket()
	block := func(resource, node, text string) {
		if !slices.ContainsFunc(held, func(b policy.Blocked) bool { return state.BaseName(b.Resource) == resource && b.Node == node }) {
			held = append(held, policy.Blocked{Task: policy.TaskStop, Resource: resource, Node: node, Reasons: []policy.Reason{{Rule: "ticket", Object: name, Text: text}}})
		}
	}
	switch f.releasing = nil; {
	case name == "":
	case !s.Tickets[name].Held():
		for _, u := range decide.TicketUsers(s, d, name) {
			if u.Stuck {
				block(u.Name, u.Node, u.Text)
			} else {
				f.releasing = append(f.releasing, u.Text)
			}
		}
	case f.before.releases:
		block("", "", "ticket "+name+" was granted or activated again in the meantime")
	}
	return held
}
