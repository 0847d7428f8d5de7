package apitypes

import "time"

// Ticket is the state of a ticket in this cluster.
type Ticket struct {
	Name        string `json:"name"`
	State       string `json:"state"` // "granted", "not granted", "in standby" or "unconfirmed"
	Granted     bool   `json:"granted"`
	Standby     bool   `json:"standby"`
	Unconfirmed bool   `json:"unconfirmed,omitempty"` // another site may have taken it over during an outage
	Epoch       uint64 `json:"epoch"`                 // increases with each grant
	Revision    uint64 `json:"revision"`              // changes with each change

	Resources  []TicketResource  `json:"resources,omitempty"` // that depend on it
	Jobs       []string          `json:"jobs,omitempty"`      // that depend on it
	Attributes map[string]string `json:"attributes,omitempty"`

	// InUse describes what may still be active although the ticket is revoked or in standby.
	InUse []string `json:"in-use,omitempty"`
	// Released means that the ticket is revoked and not in use, so another site may be granted it. It is never set in a status.
	Released bool `json:"released,omitempty"`
	Stale    bool `json:"stale,omitempty"` // the node has no quorum, so this may be outdated

	LastGranted time.Time `json:"last-granted,omitzero"`
	By          string    `json:"by,omitempty"` // the author of the last change
	At          time.Time `json:"at,omitzero"`
}

// TicketResource is a resource that depends on a ticket.
type TicketResource struct {
	Resource   string `json:"resource"`
	Promoted   bool   `json:"promoted,omitempty"` // the constraint names the promoted role
	LossPolicy string `json:"loss-policy"`
}

// TicketRequest has the options for a change of a ticket.
type TicketRequest struct {
	Force      bool              `json:"force,omitempty"`
	IfRevision *uint64           `json:"if-revision,omitempty"` // refuse the change unless the ticket has this revision
	Attributes map[string]string `json:"attributes,omitempty"`  // to set; an empty value deletes the attribute
}

// TicketObject precedes the name of a ticket in [Change.Object].
const TicketObject = "ticket:"
