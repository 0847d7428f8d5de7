package state

import (
	"maps"
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

func TestARestoreDoesNotTurnReplicationBack(t *testing.T) {
	c := &policy.Config{Resources: []policy.Resource{
		{ID: "db", Kind: policy.Primitive, Class: "holdfast", Type: "postgres"},
		{
			ID: "all", Kind: policy.Clone, Meta: []policy.NVSet{{Pairs: []policy.Pair{{Name: "promotable", Value: "true"}}}},
			Children: []policy.Resource{{ID: "pg", Kind: policy.Primitive, Class: "ocf", Provider: "heartbeat", Type: "pgsql"}},
		},
	}}
	with := func(value string) *State {
		s := applied(t, New(), Command{At: 1, Join: &Join{Node: "n1", Boot: 1, Incarnation: 1}})
		s.Config.Policy = c
		if value != "" {
			s.Attributes = map[string]string{"postgres-db": value, "postgres-system-7": value, "pg_REPL_INFO": value, "site": value}
			s.Nodes["n1"].Lasting = map[string]string{"pg-data-status": value, "rack": value}
		}
		return s
	}
	for _, x := range []struct{ saved, live, want string }{{"old", "new", "new"}, {"", "new", "new"}, {"old", "", ""}} {
		live, restore := with(x.live), NewRestoreBackup(with(x.saved).Saved(), SetConfig{Policy: c}, "a backup")
		if omitted := restore.KeepReplication(live); (len(omitted) == 4) != (x.live == "") {
			t.Errorf("%+v: left out %q", x, omitted)
		}
		after := applied(t, live, Command{At: 2, RestoreBackup: restore})
		got := maps.Clone(after.Attributes)
		maps.Copy(got, after.Nodes["n1"].Lasting)
		for name, want := range map[string]string{"postgres-db": x.want, "postgres-system-7": x.want, "pg_REPL_INFO": x.want, "pg-data-status": x.want, "site": x.saved, "rack": x.saved} {
			if got[name] != want {
				t.Errorf("%+v: %s is %q", x, name, got[name])
			}
		}
	}
}
