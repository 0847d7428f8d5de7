package state

import (
	"maps"
	"reflect"
	"slices"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Ticket is this cluster's permission to run the resources and jobs that depend on it. The zero value is a ticket
// that was never granted.
//
// Invariant: only [SetTicket] grants a ticket. Backups omit tickets, because another site may hold them by now.
type Ticket struct {
	Granted bool   `json:"granted,omitempty"`
	Standby bool   `json:"standby,omitempty"` // its resources are stopped or demoted, regardless of their loss policy
	Epoch   uint64 `json:"epoch,omitempty"`   // increases with each grant

	// Shared means that another site can take the ticket over while this cluster is down. After a full outage, such
	// a ticket is Unconfirmed until it is granted again or revoked: what runs keeps running, but nothing starts.
	Shared      bool `json:"shared,omitempty"`
	Unconfirmed bool `json:"unconfirmed,omitempty"`

	Attributes map[string]string `json:"attributes,omitempty"` // set with crm_ticket

	LastGranted int64  `json:"last-granted,omitempty"` // Unix milliseconds
	Changed     uint64 `json:"changed,omitempty"`      // log index of the last command or outage
	By          string `json:"by,omitempty"`
	At          int64  `json:"at,omitempty"`
}

// Held reports whether what depends on the ticket may keep running.
func (k Ticket) Held() bool { return k.Granted && !k.Standby }

// Usable reports whether what depends on the ticket may start.
func (k Ticket) Usable() bool { return k.Held() && !k.Unconfirmed }

// Condition completes the sentence "the ticket is".
func (k Ticket) Condition() string {
	return policy.TicketState{Granted: k.Granted, Standby: k.Standby, Unconfirmed: k.Unconfirmed}.Condition()
}

// SetTicket changes a ticket. A nil field keeps its value.
type SetTicket struct {
	Name    string `json:"name"`
	Granted *bool  `json:"granted,omitempty"` // either value clears Ticket.Unconfirmed
	Standby *bool  `json:"standby,omitempty"`
	Shared  *bool  `json:"shared,omitempty"`
	Epoch   uint64 `json:"epoch,omitempty"` // raises the epoch to at least this value

	Attributes map[string]string `json:"attributes,omitempty"` // an empty value deletes the attribute
	Delete     bool              `json:"delete,omitempty"`     // forgets the ticket, which also revokes it

	// IfChanged makes the command conditional: it is refused unless Ticket.Changed has this value.
	IfChanged *uint64 `json:"if-changed,omitempty"`
}

// TicketFormat is the log format that introduced tickets.
const TicketFormat = 10

const (
	maxTickets          = 256
	maxTicketAttributes = 32
	maxTicketText       = 200 // bytes in a name or a value
)

// CheckTicketName refuses a name that no ticket can have.
func CheckTicketName(name string) *Refusal {
	if !policy.ValidTicketName(name) {
		return refuse(Invalid, "%.60q is not a valid ticket name: use at most 200 letters, digits, _ - . and :", name)
	}
	return nil
}

// setTicket counts as a change of the configuration, so that no start that was decided before a revocation is ordered after it.
func (t *transition) setTicket(c *SetTicket) *Refusal {
	old := t.s.Tickets[c.Name]
	next := c.appliedTo(old)
	if refused := t.maySetTicket(c, next); refused != nil {
		return refused
	}
	next.Changed, next.By, next.At = t.s.Index, t.c.By, t.c.clusterTime()
	if next.Granted && !old.Granted {
		next.LastGranted = next.At
	}
	t.s.Tickets = clone(t.s.Tickets)
	if t.s.Tickets[c.Name] = next; c.Delete {
		delete(t.s.Tickets, c.Name)
	}
	t.touch("config")
	t.audit(AuditRecord{}, "ticket %s %s", c.Name, c.describe(old, next))
	return nil
}

func (c *SetTicket) appliedTo(k Ticket) Ticket {
	if c.Granted != nil {
		if *c.Granted && !k.Granted {
			k.Epoch++
		}
		k.Granted, k.Unconfirmed = *c.Granted, false
	}
	if c.Standby != nil {
		k.Standby = *c.Standby
	}
	if c.Shared != nil {
		k.Shared = *c.Shared
	}
	k.Epoch, k.Attributes = max(k.Epoch, c.Epoch), clone(k.Attributes)
	maps.Copy(k.Attributes, c.Attributes)
	if maps.DeleteFunc(k.Attributes, func(_, value string) bool { return value == "" }); len(k.Attributes) == 0 {
		k.Attributes = nil
	}
	return k
}

func (t *transition) maySetTicket(c *SetTicket, next Ticket) *Refusal {
	for _, name := range mapkeys.Sorted(c.Attributes) {
		reserved := slices.Contains([]string{"id", "granted", "standby", "last-granted"}, name) // in a CIB
		if reserved || !secretName.MatchString(name) || max(len(name), len(c.Attributes[name])) > maxTicketText {
			return refuse(Invalid, "cannot set ticket attribute %.40q: the name is reserved or invalid, or the value exceeds %d bytes", name, maxTicketText)
		}
	}
	switch old, known := t.s.Tickets[c.Name]; {
	case c.IfChanged != nil && *c.IfChanged != old.Changed:
		return refuse(Stale, "ticket %.60s was changed in the meantime: check 'crm ticket list', and try again", c.Name)
	case c.Delete && next.Shared:
		return refuse(Conflict, "ticket %.60s is shared with another site, and cannot be deleted", c.Name)
	case !known && len(t.s.Tickets) >= maxTickets:
		return refuse(Conflict, "a cluster can have at most %d tickets: remove an unused one with 'crm ticket delete'", maxTickets)
	case len(next.Attributes) > maxTicketAttributes:
		return refuse(Invalid, "a ticket can have at most %d attributes", maxTicketAttributes)
	}
	return CheckTicketName(c.Name)
}

// describe names the most important effect of the command.
func (c *SetTicket) describe(old, next Ticket) string {
	switch {
	case c.Delete:
		return "deleted"
	case old.Granted && !next.Granted:
		return "revoked"
	case next.Granted && !old.Granted:
		return "granted"
	case old.Unconfirmed && !next.Unconfirmed:
		return "confirmed"
	case next.Standby && !old.Standby:
		return "put in standby"
	case old.Standby && !next.Standby:
		return "activated"
	}
	return "updated"
}

func sameTicket(c *SetTicket, x comparison) bool {
	old, known := x.before.Tickets[c.Name]
	return x.after() != nil && !(c.Delete && known) && reflect.DeepEqual(c.appliedTo(old), old)
}

// endsOutage reports whether a join is the first after all daemons were down. It errs on the safe side: the
// joining node must have seen a surviving member, and the log must still have one.
func (s *State) endsOutage(j *Join) bool {
	for _, n := range s.Nodes {
		if n.Phase != PhaseDown && (n.Name != j.Node || n.Incarnation == j.Incarnation) {
			return !j.Continues
		}
	}
	return true
}

// unconfirmTickets marks the tickets that another site may have taken over during an outage.
//
// Invariant: this precedes every order to a new daemon, because a daemon gets orders only after it has joined.
func (t *transition) unconfirmTickets() {
	for _, name := range mapkeys.Sorted(t.s.Tickets) {
		k := t.s.Tickets[name]
		if !k.Shared && name != t.s.SiteTicket() {
			continue
		}
		if k.Granted && !k.Unconfirmed {
			t.audit(AuditRecord{}, "ticket %s is unconfirmed, because the whole cluster was down", name)
		}
		k.Unconfirmed, k.Changed = k.Granted, t.s.Index
		t.s.Tickets = clone(t.s.Tickets)
		t.s.Tickets[name] = k
		t.touch("config")
	}
}

// ticketStates converts the tickets for the policy engine.
func (s *State) ticketStates() (out []policy.TicketState) {
	for _, name := range mapkeys.Sorted(s.Tickets) {
		k := s.Tickets[name]
		st := policy.TicketState{ID: name, Granted: k.Granted, Standby: k.Standby, Unconfirmed: k.Unconfirmed, LastGranted: -1}
		if k.LastGranted != 0 {
			st.LastGranted = k.LastGranted / 1000
		}
		for _, attribute := range mapkeys.Sorted(k.Attributes) {
			st.Attributes = append(st.Attributes, policy.Pair{Name: attribute, Value: k.Attributes[attribute]})
		}
		out = append(out, st)
	}
	return out
}
