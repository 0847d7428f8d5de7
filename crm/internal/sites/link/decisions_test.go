package link

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents/postgres"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

var checkpoint = apitypes.WALPosition{System: "7", Timeline: 3, Offset: 100}

// newView is site b's view, with one replica that is 20 bytes behind site a.
func newView(mine, theirs protocol.Role) *view {
	report := func(name string, role protocol.Role, received uint64) apitypes.SiteReport {
		return apitypes.SiteReport{
			Site:      protocol.Site{Name: name, Record: protocol.Record{Role: role, Epoch: 2}},
			Databases: map[string]apitypes.SiteDatabase{"db": {End: &checkpoint, Servers: []apitypes.SiteServer{{Node: name + "1", Replayed: checkpoint, Received: received}}}},
		}
	}
	st := state.New()
	st.Config.Cluster.Site = &protocol.Peer{Name: "a", Ticket: "main"}
	st.Config.Policy = &policy.Config{
		Resources:   []policy.Resource{{ID: "db", Kind: policy.Primitive, Class: "holdfast", Type: "postgres"}},
		Constraints: []policy.Constraint{{Ticket: &policy.Ticket{Ticket: "main", Resource: "db", ResourceRole: "Promoted"}}},
	}
	return &view{state: st, Sites: apitypes.Sites{Ticket: "main", Local: report("b", mine, 100), Other: report("a", theirs, 120)}}
}

func TestAReplicaMustHaveReplayedTheShutdownCheckpoint(t *testing.T) {
	v := newView(protocol.Standby, protocol.Released)
	for at, want := range map[apitypes.WALPosition]bool{
		checkpoint:                              false,
		{System: "7", Timeline: 3, Offset: 220}: true,
		{System: "7", Timeline: 2, Offset: 220}: false,
		{System: "8", Timeline: 3, Offset: 220}: false,
	} {
		if got := v.caughtUp("db", apitypes.SiteServer{Replayed: at}); got != want {
			t.Errorf("%+v: caught up is %t", at, got)
		}
	}
	if waiting, overdue := v.next(false).Record, v.next(true).Record; waiting != v.Local.Record || !overdue.Declined {
		t.Errorf("a site that is behind goes to %+v, and later to %+v", waiting, overdue)
	}
}

func TestTheTicketIsReleasedOnlyAfterACleanDemotion(t *testing.T) {
	for want, change := range map[protocol.Role]func(*apitypes.SiteReport){
		protocol.Released:  func(*apitypes.SiteReport) {},
		protocol.Releasing: func(r *apitypes.SiteReport) { r.Active = []string{"job backup is running on b1"} },
		protocol.Primary:   func(r *apitypes.SiteReport) { r.Databases["db"] = apitypes.SiteDatabase{} },
	} {
		v := newView(protocol.Releasing, protocol.Standby)
		change(&v.Local)
		if got := v.next(true).Record.Role; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestATakeoverIsRefusedAtAnySignOfLife(t *testing.T) {
	timeout := apitypes.Errorf(apitypes.Timeout, "no answer")
	for name, c := range map[string]struct {
		silence  error
		writable string
		want     finding.Code
	}{
		"it answers":                 {nil, "", protocol.OtherActive},
		"it refuses the certificate": {apitypes.Errorf(apitypes.Privilege, "revoked"), "", protocol.OtherActive},
		"only its database answers":  {timeout, "db on a1", protocol.OtherActive},
		"it is silent":               {timeout, "", ""},
	} {
		v, change := newView(protocol.Standby, protocol.Primary), &apitypes.SiteChange{}
		v.silence = c.silence
		_, err := v.takeover(c.writable, change)
		if (err == nil) != (c.want == "") || err != nil && apitypes.AsError(err).Code != c.want {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
		if err == nil && (change.Silent != "a" || !strings.Contains(strings.Join(change.Effects, "\n"), "20 bytes")) {
			t.Errorf("%s: the plan is %+v", name, change)
		}
	}
}

func TestATakeoverReplacesOnlyAHandoverThatNoReplicaSatisfies(t *testing.T) {
	for reach, replaced := range map[uint64]bool{100: false, 120: true} {
		v := newView(protocol.Primary, protocol.Standby)
		v.state.Tickets = map[string]state.Ticket{"main": {Granted: true, Epoch: 2}}
		v.state.Attributes = postgres.Record{System: "7", Timeline: 3, Handover: &postgres.Handover{Reach: reach, Skip: 64}}.Attributes("db")
		step, err := v.takeover("", &apitypes.SiteChange{})
		if err != nil {
			t.Fatal(err)
		}
		rec, _ := postgres.Demoted(step.Attributes, "db")
		if (rec.Handover != nil) != replaced || replaced && *rec.Handover != (postgres.Handover{Reach: 100, Skip: 128}) {
			t.Errorf("a handover at %d becomes %+v", reach, rec.Handover)
		}
		v.state.Attributes = postgres.Record{Primary: "b2", System: "7", Timeline: 68}.Attributes("db")
		if refused := state.Rehearse(v.state, state.Command{SetSite: step}); (refused != nil) != replaced {
			t.Errorf("a handover at %d, after a promotion: %v", reach, refused)
		}
	}
}

func TestOffsetsOnDifferentTimelinesAreNotCompared(t *testing.T) {
	diverged := apitypes.SiteServer{Node: "b1", Replayed: apitypes.WALPosition{System: "7", Timeline: 4}, Received: 500}
	if got := newView(protocol.Standby, protocol.Primary).loss("db", diverged); !strings.Contains(got, "unknown amount") {
		t.Error(got)
	}
}
