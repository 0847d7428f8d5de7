package state

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

func scoredSet(score, name, value string) policy.NVSet {
	return policy.NVSet{Score: score, Pairs: []policy.Pair{{Name: name, Value: value}}}
}

// Before format 11, the score INFINITY of a set of options counts as 0.
func TestAnEntryReadsOptionsAsItsFormatDoes(t *testing.T) {
	for format, want := range map[uint64]int64{10: infinity, 11: 1} {
		h := begin(t)
		h.must(Command{SetConfig: &SetConfig{Policy: &policy.Config{
			Options:   []policy.NVSet{scoredSet("INFINITY", "start-failure-is-fatal", "false"), scoredSet("1", "start-failure-is-fatal", "true")},
			Resources: []policy.Resource{{ID: "a", Kind: policy.Primitive}},
		}}})
		h.join("n1", 1, 1)
		start := h.begin(order("a_start_0@n1", "n1", "a", policy.TaskStart, 0))
		h.must(Command{Log: format, Result: &Result{Op: start, Node: "n1", Incarnation: 1, Resource: "a", Record: policy.OpRecord{RC: 1}}})
		if got := h.s.Nodes["n1"].Failures["a#start_0"].Count; got != want {
			t.Errorf("in format %d, a failed start counts %d, want %d", format, got, want)
		}
	}
}

// Before format 11, standby = "no" counts as standby, so a quarantine ends as if no other node were left.
func TestAnEntryReadsStandbyAsItsFormatDoes(t *testing.T) {
	for format, quarantined := range map[uint64]bool{10: false, 11: true} {
		h := begin(t)
		for _, node := range []string{"n1", "n2", "n3"} {
			h.join(node, 1, 1)
		}
		for boot := range uint64(3) {
			h.fenceAndRejoin("n2", boot+1, "")
		}
		n1 := policy.Node{ID: "n1", Name: "n1", Attributes: []policy.NVSet{scoredSet("", "standby", "no")}}
		h.must(Command{Log: format, SetConfig: &SetConfig{Policy: &policy.Config{Nodes: []policy.Node{n1}}}})
		h.must(Command{Log: format, Lost: &Lost{Node: "n3", Boot: 1}})
		if got := h.s.Settings.Nodes["n2"].Standby; got != quarantined {
			t.Errorf("in format %d, the quarantine of n2 is %v", format, got)
		}
	}
}

func TestRollingUpdateFollowsAReferenceFromFormat11(t *testing.T) {
	shared := scoredSet("", "rolling-update", "true")
	shared.ID = "shared"
	c := &policy.Config{Resources: []policy.Resource{
		{ID: "a", Kind: policy.Clone, Meta: []policy.NVSet{shared}},
		{ID: "b", Kind: policy.Clone, Meta: []policy.NVSet{{IDRef: "shared"}}},
	}}
	for format, want := range map[uint64][]string{10: {"a"}, 11: {"a", "b"}} {
		if got := rollingClones(c, format); !slices.Equal(got, want) {
			t.Errorf("in format %d, the rolling clones are %v, want %v", format, got, want)
		}
	}
}
