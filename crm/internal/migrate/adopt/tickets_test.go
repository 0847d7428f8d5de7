package adopt

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestACanceledAdoptionUndoesNoRevocation(t *testing.T) {
	saved := map[string]state.Ticket{"forgotten": {Granted: true}, "revoked since": {Granted: true}, "revoked here": {}, "standby": {Granted: true, Standby: true}}
	restrictTickets(saved, []policy.TicketState{{ID: "revoked since"}, {ID: "revoked here", Granted: true}, {ID: "standby", Granted: true}})
	for name, k := range saved {
		if k.Held() != (name == "forgotten") {
			t.Errorf("%s: %+v", name, k)
		}
	}
}
