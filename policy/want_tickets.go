package policy

import (
	"slices"
	"strings"
	"unicode"
)

// ValidTicketName reports whether a ticket with this name can be granted.
func ValidTicketName(name string) bool {
	return strings.Trim(name, ".") != "" && len(name) <= 200 && !strings.ContainsFunc(name, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("_-.:", r)
	})
}

// Condition completes the sentence "the ticket is".
func (s TicketState) Condition() string {
	switch {
	case !s.Granted:
		return "not granted"
	case s.Standby:
		return "in standby"
	case s.Unconfirmed:
		return "unconfirmed"
	}
	return "granted"
}

// ticket is a geo-cluster ticket.
type ticket struct {
	id          string
	granted     bool
	standby     bool
	unconfirmed bool
}

func (t *ticket) held() bool { return t.granted && !t.standby }

// reason explains why a resource cannot use the ticket.
func (t *ticket) reason() Reason {
	s := TicketState{Granted: t.granted, Standby: t.standby, Unconfirmed: t.unconfirmed}
	return Reason{Rule: "ticket", Object: t.id, Text: "ticket " + t.id + " is " + s.Condition() + " here"}
}

// ticketUse ties a resource to a ticket.
type ticketUse struct {
	ticket *ticket
	role   role
	policy string
}

func (m *model) readTicket(s *TicketState) {
	if s.ID == "" {
		return
	}
	t := m.ticket(s.ID)
	t.granted, t.standby, t.unconfirmed = s.Granted, s.Standby, s.Unconfirmed
}

// ticket finds a ticket; one that nobody knows yet is not granted.
func (m *model) ticket(id string) *ticket {
	if m.tickets[id] == nil {
		m.tickets[id] = &ticket{id: id}
	}
	return m.tickets[id]
}

// readTicketConstraint reads a ticket constraint.
func (m *model) readTicketConstraint(c *Ticket) {
	t := m.ticket(c.Ticket)
	if len(c.Sets) > 0 {
		for _, s := range m.expandSets(c.Sets, c.ID, c.Pos) {
			list, complete := m.members(&s, c.ID, c.Pos)
			for _, r := range list {
				m.useTicket(c, t, r, s.Role)
			}
			if !complete {
				return
			}
		}
		return
	}
	if r := m.lookup(c.Resource); r != nil {
		m.useTicket(c, t, r, c.ResourceRole)
		return
	}
	ids, ok := m.referrers(c.Resource)
	if !ok {
		m.missing(c.Resource, c.ID, c.Pos)
	}
	for _, id := range ids {
		if r := m.lookup(id); r != nil {
			m.useTicket(c, t, r, c.ResourceRole)
		} else {
			m.missing(id, c.ID, c.Pos)
		}
	}
}

func (m *model) useTicket(c *Ticket, t *ticket, r *resource, roleText string) {
	u := &ticketUse{ticket: t, role: parseRole(roleText)}
	if u.role == started {
		u.role = unknown
	}
	switch p := strings.ToLower(c.LossPolicy); p {
	case "stop", "demote", "freeze":
		u.policy = p
	case "fence":
		u.policy = p
		if !m.opt.fencing {
			m.problem(true, c.ID, c.Pos, "loss-policy=fence of %q needs fencing enabled; using loss-policy=stop instead", c.ID)
			u.policy = "stop"
		}
	default:
		u.policy = "stop"
		if u.role == promoted {
			u.policy = "demote"
		}
	}
	r.tickets = append(r.tickets, u)
	switch {
	case !t.held():
		r.primitives(func(p *resource) { m.withoutTicket(p, u) })
	case t.unconfirmed && (u.role != promoted || u.policy == "stop"):
		r.primitives(func(p *resource) { m.confine(p, t) })
	}
}

// confine bans a primitive from the nodes where it is not active. While a probe may still find it, a ban would stop its dependents.
func (m *model) confine(r *resource, t *ticket) {
	if len(r.active) == 0 && !r.top.isClone() && slices.ContainsFunc(m.nodes, func(n *node) bool { return n.online && !r.known.has(n) }) {
		return
	}
	r.placedBy = append(r.placedBy, t.reason())
	for _, n := range m.nodes {
		if !r.activeOn(n) {
			m.apply(r, n, -infinity)
		}
	}
}

// withoutTicket applies the loss of a ticket to a primitive.
func (m *model) withoutTicket(r *resource, u *ticketUse) {
	ban := func() {
		m.applyAll(r, -infinity)
		r.placedBy = append(r.placedBy, u.ticket.reason())
	}
	if u.ticket.granted || len(r.active) == 0 {
		if u.role != promoted || u.policy == "stop" {
			ban()
		}
		return
	}
	matches := u.role == unknown || u.role == r.role
	switch u.policy {
	case "stop":
		ban()
	case "demote":
		if u.role != promoted {
			ban()
		}
	case "fence":
		if matches {
			ban()
			for _, n := range r.active {
				m.fenceNode(n, "deadman ticket was lost", false)
			}
		}
	case "freeze":
		if matches {
			r.managed, r.blocked = false, true
		}
	}
}

// ticketForbidsPromotion tells whether a lost ticket keeps a clone from having
// promoted instances.
func (r *resource) ticketForbidsPromotion() bool {
	return slices.ContainsFunc(r.tickets, func(u *ticketUse) bool { return u.role == promoted && !u.ticket.held() })
}

// ticketAgainstPromotion returns a ticket that keeps an instance from being promoted, or nil. The constraint
// may name the clone or a part of the instance. An unconfirmed ticket lets a promoted instance stay so.
func (r *resource) ticketAgainstPromotion() *ticket {
	var found *ticket
	r.primitives(func(p *resource) {
		for _, u := range p.ticketUses() {
			if u.role == promoted && !u.ticket.held() || u.ticket.unconfirmed && (p.role != promoted || r.location() == nil || !p.activeOn(r.location())) {
				found = u.ticket
			}
		}
	})
	return found
}

// whyFrozen names the tickets whose loss policy keeps a resource running.
func (r *resource) whyFrozen() (list []Reason) {
	for _, u := range r.ticketUses() {
		if why := u.ticket.reason(); u.policy == "freeze" && !u.ticket.granted {
			why.Text += ", and loss-policy=freeze leaves the resource running"
			list = append(list, why)
		}
	}
	return list
}
