package console

import (
	"runtime/debug"
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

func TestPlacesCountEachInstanceOnEachNode(t *testing.T) {
	primitive := policy.Resource{Kind: policy.Primitive}
	group := policy.Resource{Kind: policy.Group, Children: []policy.Resource{primitive, primitive}}
	c := &policy.Config{
		Nodes:     make([]policy.Node, 3),
		Resources: []policy.Resource{primitive, group, {Kind: policy.Clone, Children: []policy.Resource{group}}},
	}
	if got, want := Places(c), 3+2*3+2*3*3; got != want {
		t.Errorf("%d places, not %d", got, want)
	}
}

// TestALargeHeapLeavesTheCollectorAsItWas: the shell goes on after the command.
func TestALargeHeapLeavesTheCollectorAsItWas(t *testing.T) {
	before := debug.SetGCPercent(123)
	defer debug.SetGCPercent(before)
	(&App{}).LargeHeap(0)
	if now := debug.SetGCPercent(before); now != 123 {
		t.Errorf("the collector works at %d percent, not at 123", now)
	}
}
