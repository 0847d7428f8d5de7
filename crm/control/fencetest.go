package control

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/times"
)

// testPause is the least time between two periodic fence tests, so that a failing device is not asked all day.
const testPause = time.Hour

// testFencing starts the periodic fence test, if one is configured and due, for the node
// that has gone longest without one.
func (t *turn) testFencing() {
	s := t.c.state
	every := time.Duration(s.Config.Cluster.FenceTestMS) * time.Millisecond
	if every == 0 {
		return
	}
	tried := map[string]time.Time{}
	free := t.c.testedAt.Add(testPause) // when the next test may begin; this node's clock may differ from the cluster's
	for _, test := range s.FenceTests {
		at := time.UnixMilli(test.At)
		tried[test.Target] = at
		if end := at.Add(testPause); end.After(free) {
			free = end
		}
	}
	target, due := "", time.Time{}
	for _, name := range mapkeys.Sorted(s.Nodes) {
		n := s.Nodes[name]
		if n.Phase != state.PhaseMember || len(s.Nodes) < 2 {
			continue
		}
		last := time.UnixMilli(n.Proven.At)
		if tried[name].After(last) {
			last = tried[name]
		}
		if next := last.Add(every); target == "" || next.Before(due) {
			target, due = name, next
		}
	}
	switch at := times.Later(free, due); {
	case target == "":
	case t.now.Before(at):
		t.wake(at)
	case t.propose("test fencing of "+target, state.Command{TestFencing: &state.TestFencing{Target: target}}):
		t.c.testedAt = t.now
		t.note("testing the fencing of %s (scheduled every %v)", target, every)
	}
}
