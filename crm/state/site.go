package state

import (
	"encoding/json"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// SetSite is a step of the protocol between two sites. It changes the ticket that the site block names.
type SetSite struct {
	// Asked records that the other site is about to acquire the ticket. It changes only the ticket's revision, which
	// voids every step that this site has decided on but not written. The other fields are then ignored.
	Asked bool `json:"asked,omitempty"`

	Seen   uint64          `json:"seen,omitempty"` // the step is refused unless Ticket.Changed has this value
	Record protocol.Record `json:"record,omitzero"`

	// Attributes are the cluster attributes that change with the role, such as a database's record. "" deletes one.
	Attributes map[string]string `json:"attributes,omitempty"`
	// IfAttributes makes the step conditional: it is refused unless these cluster attributes have these values.
	IfAttributes map[string]string `json:"if-attributes,omitempty"`
}

// SiteTicket returns the name of the ticket that this cluster shares with another site, or "".
func (s *State) SiteTicket() string {
	if s.Config.Cluster.Site == nil {
		return ""
	}
	return s.Config.Cluster.Site.Ticket
}

// SiteRecord returns this site's record and its revision. The ticket takes precedence over the last step, because
// it may have been granted before there was a site block.
func (s *State) SiteRecord() (r protocol.Record, revision uint64) {
	k := s.Tickets[s.SiteTicket()]
	if r.Epoch = k.Epoch; s.Site.Epoch == k.Epoch {
		r = s.Site
	}
	switch {
	case r.Role == protocol.Released && !k.Granted, r.Role == protocol.Releasing && k.Granted && k.Standby:
	case !k.Granted:
		r.Role = protocol.Standby
	case k.Unconfirmed:
		r.Role = protocol.Unconfirmed
	default:
		r.Role = protocol.Primary
	}
	return r, k.Changed
}

// SiteDatabases lists the PostgreSQL resources that are replicated between the sites: those whose promotion depends
// on the site's ticket.
func (s *State) SiteDatabases() (names []string) {
	if s.Config.Cluster.Site == nil {
		return nil
	}
	for _, need := range TicketNeeds(s.Config.Policy) {
		for _, name := range need.Primitives {
			if r := FindResource(s.Config.Policy, name); need.Ticket == s.SiteTicket() && r != nil && r.Class == "holdfast" && r.Type == "postgres" {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// DrillAttribute is the cluster attribute that holds a [protocol.Drill]. Because of its prefix, the restore of a
// backup treats it like a database's record.
const DrillAttribute = "postgres-site:drill"

// SiteDrill returns the drill at this site, or the zero value.
func (s *State) SiteDrill() (d protocol.Drill) {
	if text := s.Attributes[DrillAttribute]; text == "" || s.SiteTicket() == "" || json.Unmarshal([]byte(text), &d) != nil {
		return protocol.Drill{}
	}
	return d
}

// FollowsSite reports whether a database replicates from the other site.
func (s *State) FollowsSite(resource string) bool {
	r, _ := s.SiteRecord()
	return (r.Role == protocol.Standby || r.Declined) && slices.Contains(s.SiteDatabases(), resource) && !s.SiteDrill().Detaches(resource)
}

func (t *transition) setSite(c *SetSite) *Refusal {
	name := t.s.SiteTicket()
	if name == "" {
		return refuse(NoSuch, "the configuration has no site block")
	}
	if c.Asked {
		k := t.s.Tickets[name]
		k.Changed, t.s.Tickets = t.s.Index, clone(t.s.Tickets)
		t.s.Tickets[name] = k
		return nil
	}
	for attribute, value := range c.IfAttributes {
		if t.s.Attributes[attribute] != value {
			return refuse(Stale, "a database was promoted in the meantime: check 'crm site status'")
		}
	}
	old, _ := t.s.SiteRecord()
	role := c.Record.Role
	set := SetTicket{Name: name, Epoch: c.Record.Epoch, IfChanged: &c.Seen, Granted: new(role == protocol.Primary || role == protocol.Releasing)}
	if role.Switching() || old.Role.Switching() { // a ticket in standby stops its resources in order, whatever their loss policy
		set.Standby = new(role == protocol.Releasing)
	}
	if refused := t.setTicket(&set); refused != nil {
		return refused
	}
	t.s.Site = c.Record
	for _, name := range mapkeys.Sorted(c.Attributes) {
		t.s.Attributes = withAttribute(t.s.Attributes, &SetAttribute{Name: name, Value: c.Attributes[name], Delete: c.Attributes[name] == ""})
	}
	if role != old.Role {
		t.audit(AuditRecord{}, "the role of this site changed from %s to %s in epoch %d", old.Role, role, c.Record.Epoch)
	}
	return nil
}
