package advice

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

func TestAdviceToGrantATicketWarnsOfOtherSites(t *testing.T) {
	in := cluster()
	in.Config.Constraints = []policy.Constraint{{Ticket: &policy.Ticket{ID: "site", Ticket: "paris", Resource: "web"}}}
	x, err := policy.Explain(in, "web", "")
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"if no other site holds the ticket: crm ticket grant paris (with a site block: crm site switchover)"}
	if got := Fixes(in, x)["n1"]; !slices.Equal(got, want) {
		t.Errorf("%q, for\n%s", got, x)
	}
}
