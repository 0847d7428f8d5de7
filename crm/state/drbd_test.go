package state

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestADRBDFenceFollowsTheData(t *testing.T) {
	h := begin(t)
	named := func(clone string) *SetConfig {
		return &SetConfig{Base: h.s.Config.Version, Policy: &policy.Config{Resources: []policy.Resource{{ID: clone, Kind: policy.Clone, Children: []policy.Resource{{
			ID: "mirror", Kind: policy.Primitive, Class: "ocf", Provider: "linbit", Type: "drbd",
			Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "drbd_resource", Value: "r0"}}}},
		}}}}}}
	}
	claim := func(node string) Command {
		fence := drbd.Fence{Prefix: "fence-", Role: "Master", Attribute: "#uname", Value: node}
		return Command{SetAttribute: &SetAttribute{Name: drbd.FencePrefix + "r0", Value: fence.Encode(), Claim: true, Delete: node == ""}}
	}
	expect := func(when, clone string, want bool) {
		t.Helper()
		if slices.ContainsFunc(h.s.Effective(time.Time{}).Constraints, func(c policy.Constraint) bool { return c.ID() == "fence-"+clone }) != want {
			t.Fatalf("%s: the fence should be %v", when, want)
		}
	}
	h.must(Command{SetConfig: named("old")})
	without := h.s.Saved()
	h.must(claim("n1"))
	h.must(claim("n1"))
	h.refused(Conflict, "already set", claim("n2"))
	h.join("n1", 1, 1)
	if plan, err := policy.Decide(h.s.Input(time.Now(), "n1", true)); err != nil || slices.ContainsFunc(plan.Problems, func(p policy.Problem) bool { return p.Object == "fence-old" }) {
		t.Fatalf("the engine rejects the constraint: %+v, %v", plan, err)
	}
	with := h.s.Saved()
	h.must(Command{ClearRules: &ClearRules{Resource: "old"}})
	expect("after a clear", "old", true)
	h.must(Command{SetConfig: named("new")})
	expect("after a rename", "new", true)
	h.must(Command{RestoreBackup: NewRestoreBackup(without, *named("old"), "test")})
	expect("after a restore", "old", true)
	h.must(claim(""))
	h.must(Command{RestoreBackup: NewRestoreBackup(with, *named("old"), "test")})
	expect("after the resynchronization and a restore", "old", false)
}
