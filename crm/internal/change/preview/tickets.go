package preview

import "github.com/holdfast-ha/holdfast/crm/state"

// TicketCommand returns the command for a verb, and what the ticket is afterwards. It is nil for an unknown verb.
func TicketCommand(name, verb string) (c *state.SetTicket, outcome string) {
	switch verb {
	case "grant":
		return &state.SetTicket{Name: name, Granted: new(true)}, "granted"
	case "revoke":
		return &state.SetTicket{Name: name, Granted: new(false)}, "revoked"
	case "standby":
		return &state.SetTicket{Name: name, Standby: new(true)}, "in standby"
	case "activate":
		return &state.SetTicket{Name: name, Standby: new(false)}, "out of standby"
	case "update":
		return &state.SetTicket{Name: name}, "updated"
	case "delete":
		return &state.SetTicket{Name: name, Delete: true}, "deleted"
	}
	return nil, ""
}
