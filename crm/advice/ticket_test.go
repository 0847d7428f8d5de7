package advice

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

// No command grants a ticket, so the advice begins with what can be done here.
func TestATicketIsNotToBeGranted(t *testing.T) {
	in := cluster()
	in.Config.Constraints = []policy.Constraint{{Ticket: &policy.Ticket{ID: "site", Ticket: "paris", Resource: "web"}}}
	x, err := policy.Explain(in, "web", "")
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"delete the constraint that needs ticket paris (in a Pacemaker cluster: grant the ticket)"}
	if got := Fixes(in, x)["n1"]; !slices.Equal(got, want) {
		t.Errorf("%q, for\n%s", got, x)
	}
}
