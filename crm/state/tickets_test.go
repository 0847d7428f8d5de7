package state

import (
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

// ticketCluster has two members, and the granted tickets "shared" and "manual".
func ticketCluster(t *testing.T, then ...Command) *State {
	t.Helper()
	s := New()
	for _, c := range append([]Command{
		{Join: &Join{Node: "n1", Boot: 1, Incarnation: 1}},
		{Join: &Join{Node: "n2", Boot: 1, Incarnation: 1, Continues: true}},
		{SetTicket: &SetTicket{Name: "shared", Granted: new(true), Shared: new(true)}},
		{SetTicket: &SetTicket{Name: "manual", Granted: new(true)}},
	}, then...) {
		s.Index++
		if refused := (&transition{s: s, c: &c}).run(); refused != nil {
			t.Fatal(refused)
		}
	}
	return s
}

func TestOutagesUnconfirmSharedTickets(t *testing.T) {
	join := func(boot, incarnation uint64, continues bool) Command {
		return Command{Join: &Join{Node: "n1", Boot: boot, Incarnation: incarnation, Continues: continues}}
	}
	leave, left := Command{Leave: &Leave{Node: "n2"}}, Command{Left: &Left{Node: "n2", Boot: 1}}
	stopped := Command{SetShutdown: &SetShutdown{Left: []Left{{Node: "n1", Boot: 1}, {Node: "n2", Boot: 1}}}}
	for name, c := range map[string]struct {
		log         []Command
		unconfirmed bool
	}{
		"one node reboots":            {[]Command{join(2, 2, true)}, false},
		"the lost survivor returns":   {[]Command{leave, left, {Lost: &Lost{Node: "n1", Boot: 1}}, join(1, 1, true)}, false},
		"power cut":                   {[]Command{join(2, 2, false)}, true},
		"the survivor has left since": {[]Command{leave, left, join(2, 2, true)}, true},
		"shutdown without reboot":     {[]Command{{SetShutdown: &SetShutdown{}}, stopped, join(1, 2, true)}, true},
		"recovery from a minority":    {[]Command{{Recovered: &Recovered{Node: "n1"}}}, true},
		"a grant confirms":            {[]Command{join(2, 2, false), {SetTicket: &SetTicket{Name: "shared", Granted: new(true)}}}, false},
		"activation does not confirm": {[]Command{join(2, 2, false), {SetTicket: &SetTicket{Name: "shared", Standby: new(false)}}}, true},
	} {
		s := ticketCluster(t, c.log...)
		if k := s.Tickets["shared"]; k.Unconfirmed != c.unconfirmed || !k.Held() || k.Epoch != 1 || !s.Tickets["manual"].Usable() {
			t.Errorf("%s: %+v", name, s.Tickets)
		}
	}
}

func TestAnOutageVoidsAPreparedConfirmation(t *testing.T) {
	outage := func(boot uint64) Command { return Command{Join: &Join{Node: "n1", Boot: boot, Incarnation: boot}} }
	s := ticketCluster(t, outage(2))
	confirm := Command{SetTicket: &SetTicket{Name: "shared", Granted: new(true), IfChanged: new(s.Tickets["shared"].Changed)}}
	if refused := Rehearse(s, confirm); refused != nil {
		t.Fatal(refused)
	}
	if refused := Rehearse(ticketCluster(t, outage(2), outage(3)), confirm); refused == nil || refused.Kind != Stale {
		t.Errorf("after a second outage: %v", refused)
	}
}

func TestARestoreChangesNoTicket(t *testing.T) {
	restore := NewRestoreBackup(ticketCluster(t).Saved(), SetConfig{Policy: &policy.Config{}}, "a backup")
	s := ticketCluster(t, Command{SetTicket: &SetTicket{Name: "manual", Granted: new(false)}}, Command{RestoreBackup: restore})
	if s.Tickets["manual"].Granted || !s.Tickets["shared"].Granted {
		t.Errorf("%+v", s.Tickets)
	}
}

// The first release accepted ticket constraints, so they must not block other changes during an upgrade.
func TestATicketConstraintNeedsNoNewFormat(t *testing.T) {
	c := Command{SetConfig: &SetConfig{Policy: &policy.Config{Constraints: []policy.Constraint{{Ticket: &policy.Ticket{Ticket: "main"}}}}}}
	if refused := c.TooNew(7); refused != nil {
		t.Error(refused)
	}
}
