package api

import (
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/change/rules"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db/dbrules"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestAPrimaryDoesNotLeaveItsUnmanagedAddress(t *testing.T) {
	_, c := withPrimary(t, "ocf:heartbeat:OnN2", "")
	if _, err := c.Resource(t.Context(), "address", "maintenance", ResourceRequest{}, false); err != nil {
		t.Fatal(err)
	}
	_, err := c.Resource(t.Context(), "db", "ban", ResourceRequest{Node: "n1"}, false)
	wantWords(t, "the ban", fmt.Sprint(err), "would stay on n1 while db is promoted on n2", "-F")
	if _, err := c.Resource(t.Context(), "db", "ban", ResourceRequest{Node: "n1", Force: true}, false); err != nil {
		t.Fatal(err)
	}
	st, err := c.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	wantWords(t, "the status", st.Simple(), "CRITICAL", "address stays on n1")
}

func TestAReplicaInMaintenance(t *testing.T) {
	from := []policy.Placement{{Resource: "db:0", Node: "n1", Role: policy.RolePromoted}}
	to := []policy.Placement{{Resource: "db:1", Node: "n2", Role: policy.RoleUnpromoted, Unmanaged: true}, {Resource: "db:2", Node: "n3", Role: policy.RolePromoted}}
	clone := func(class, agent string) *policy.Config {
		return &policy.Config{Resources: []policy.Resource{{
			ID: "all", Kind: policy.Clone, Meta: []policy.NVSet{{Pairs: []policy.Pair{{Name: "notify", Value: "true"}}}},
			Children: []policy.Resource{{ID: "db", Kind: policy.Primitive, Class: class, Type: agent}},
		}}}
	}
	redis := &state.State{Config: state.Config{Policy: clone("ocf", "redis")}}
	wantWords(t, "Redis", fmt.Sprint(judged(rules.FollowerUnmanaged, redis, lookup.Movements(from, to), to...)), "would not be notified of the promotion on n3")

	for _, maintenance := range []bool{false, true} {
		st := state.New()
		st.Config.Policy, st.Attributes = clone("holdfast", "postgres"), map[string]string{"postgres-db": `{"primary":"n1","may":["n2"]}`}
		st.Settings.Nodes = map[string]state.NodeSetting{"n2": {Maintenance: maintenance}}
		if why := judged(dbrules.NoPrimaryLeft, st, lookup.Movements(from, to[:1])); (len(why) > 0) != maintenance {
			t.Errorf("the synchronous replica is in maintenance: %v; %q", maintenance, why)
		}
	}
}
