package decide

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// awaitTickets holds back the starts and promotions that lack a ticket. The engine plans these for a resource that
// has to restart in place while its ticket is unconfirmed.
//
// Invariant: nothing that depends on a ticket is started or promoted unless the ticket is usable.
func awaitTickets(c *policy.Config, s *state.State, plan *policy.Plan, held map[string]bool, blocked *[]policy.Blocked) {
	lacking := map[string][]state.TicketNeed{} // by primitive
	for _, need := range state.TicketNeeds(c) {
		for _, name := range need.Primitives {
			if !s.Tickets[need.Ticket].Usable() {
				lacking[name] = append(lacking[name], need)
			}
		}
	}
	if len(lacking) == 0 {
		return
	}
	for i := range plan.Actions {
		a := &plan.Actions[i]
		for _, need := range lacking[state.BaseName(a.Resource)] {
			if a.Kind == policy.ResourceAction && !held[a.ID] && acquires(need, a.Task) {
				held[a.ID] = true
				*blocked = append(*blocked, policy.Blocked{Resource: a.Resource, Node: a.Node, Task: a.Task, Reasons: []policy.Reason{{
					Rule: "ticket", Object: need.Ticket, Text: "ticket " + need.Ticket + " is " + s.Tickets[need.Ticket].Condition(),
				}}})
			}
		}
	}
}

// acquires reports whether a task gives a resource the role for which it needs the ticket.
func acquires(need state.TicketNeed, task string) bool {
	return task == policy.TaskPromote || Begins(task) && !need.OnlyPromotion()
}

// TicketUser is a resource or job that may be active under a ticket.
type TicketUser struct {
	Name  string
	Node  string // empty if it could be any node
	Text  string // a clause that names both
	Stuck bool   // the cluster cannot end this without an operator
}

// TicketUsers lists what may still be active under a ticket. d must be a decision on s.
//
// Invariant: if the ticket is not held and the list is empty, another site can safely be granted the ticket. A
// resource whose state is unknown therefore counts as active.
func TicketUsers(s *state.State, d *Decision, ticket string) []TicketUser {
	u := ticketUsers{needs: map[string]state.TicketNeed{}}
	for _, need := range state.TicketNeeds(s.InForce()) {
		for _, name := range need.Primitives {
			if _, known := u.needs[name]; need.Ticket == ticket && (!known || !need.OnlyPromotion()) {
				u.needs[name] = need
			}
		}
	}
	u.outOfControl(s)
	u.active(d.Plan)
	u.unverified(s, d.Plan)
	for _, run := range s.Jobs.On("") {
		if run.Job.Ticket == ticket {
			stuck := run.Halt == "" && (s.InMaintenance() || d.LeavesAlone("", run.Node))
			u.list = append(u.list, TicketUser{run.Job.Name, run.Node, "job " + run.Job.Name + " is running on " + run.Node, stuck})
		}
	}
	slices.SortStableFunc(u.list, func(a, b TicketUser) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Node, b.Node)) })
	return slices.CompactFunc(u.list, func(a, b TicketUser) bool { return a.Name == b.Name && a.Node == b.Node })
}

type ticketUsers struct {
	needs map[string]state.TicketNeed // by primitive
	list  []TicketUser
}

// add notes an instance if it depends on the ticket. Unless it may be promoted, it counts only if every role needs the ticket.
func (u *ticketUsers) add(instance, node string, mayBePromoted, stuck bool, text string) {
	name := state.BaseName(instance)
	if need, depends := u.needs[name]; depends && (mayBePromoted || !need.OnlyPromotion()) {
		u.list = append(u.list, TicketUser{name, node, name + " " + text, stuck})
	}
}

func (u *ticketUsers) outOfControl(s *state.State) {
	for node, n := range s.Nodes {
		for _, k := range n.Kept {
			u.add(k.Resource, node, k.Promoted, true, "was left running on "+node+", which is offline")
		}
		for name := range n.Strays() {
			u.add(name, node, true, true, "was started outside the cluster on "+node)
		}
		if n.Phase != state.PhaseLost {
			continue
		}
		stopped, f := s.Without(node), s.Fencing[node]
		for name := range u.needs {
			if !slices.Contains(stopped, name) {
				u.add(name, node, true, f == nil && FencingSuspended(s) != "" || f != nil && f.LastError != "", "may be running on "+node+", which has not been fenced")
			}
		}
	}
}

func (u *ticketUsers) active(plan *policy.Plan) {
	for _, p := range plan.Current {
		promoted, stuck, text := p.Role == policy.RolePromoted, p.Blocked || p.Unmanaged, "is running on "+p.Node
		if promoted {
			text = "is promoted on " + p.Node
		}
		switch {
		case p.Role == policy.RoleStopped:
		case p.Failed:
			u.add(p.Resource, p.Node, true, stuck, "has failed on "+p.Node+", and may still be running")
		case stuck:
			u.add(p.Resource, p.Node, true, true, text+", and is frozen, unmanaged or in maintenance")
		default:
			u.add(p.Resource, p.Node, promoted, false, text)
		}
	}
}

func (u *ticketUsers) unverified(s *state.State, plan *policy.Plan) {
	for _, id := range mapkeys.Sorted(s.Pending) {
		if op := s.Pending[id]; IsProbe(op.Action) || Begins(op.Action.Task) {
			u.add(op.Action.Resource, op.Node, IsProbe(op.Action) || op.Action.Task == policy.TaskPromote, false, "has an operation in progress on "+op.Node)
		}
	}
	for _, a := range plan.Actions {
		if IsProbe(a) {
			u.add(a.Resource, a.Node, true, false, "has not been probed on "+a.Node)
		}
	}
	for _, p := range plan.Current {
		name := state.BaseName(p.Resource)
		if (p.Unmanaged || s.Unwatched[name]) && !slices.ContainsFunc(u.list, func(known TicketUser) bool { return known.Name == name }) {
			u.add(name, "", true, p.Unmanaged, "is not monitored, and may have been started manually")
		}
	}
}
