package state

import (
	"maps"
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

func TestTheLastPrimaryOfRedisIsNeverForgotten(t *testing.T) {
	redis := func(id string) policy.Resource {
		return policy.Resource{
			ID: id + "-clone", Kind: policy.Clone, Meta: []policy.NVSet{{Pairs: []policy.Pair{{Name: "promotable", Value: "true"}}}},
			Children: []policy.Resource{{ID: id, Kind: policy.Primitive, Class: "ocf", Provider: "heartbeat", Type: "redis"}},
		}
	}
	want := func(when string, h *history, name, value string) {
		if !maps.Equal(h.s.Attributes, map[string]string{name: value}) {
			t.Errorf("after %s: %v", when, h.s.Attributes)
		}
	}
	h := begin(t)
	remove(t, h, redis("old"))
	h.must(Command{SetAttribute: &SetAttribute{Name: "old_REPL_INFO", Value: "n2"}})
	saved, config := h.s.Saved(), h.s.Config.Policy
	restore := func(h *history) *history {
		set := SetConfig{Base: h.s.Config.Version, Policy: config}
		set.Part(h.s)
		r := NewRestoreBackup(saved, set, "a backup")
		r.AwaitPrimaries(r.KeepReplication(h.s))
		h.must(Command{RestoreBackup: r})
		return h
	}
	remove(t, h, redis("new"))
	want("a rename", h, "new_REPL_INFO", "n2")
	h.must(Command{SetAttribute: &SetAttribute{Name: "new_REPL_INFO", Value: "n3"}})
	want("a restore of the old name", restore(h), "old_REPL_INFO", "n3")
	want("a restore in a new cluster", restore(begin(t)), "old_REPL_INFO", noPrimary)
}
