package core

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"
)

// takeBulk gives the snapshots of every second seed a bulk file.
func (h *machine) takeBulk(e TakeSnapshot) Bulk {
	b := Bulk{Index: e.Index, Size: cmp.Or(h.w.bulkSize, h.w.seed%2*2500)}
	if !e.Bulk || b.Size == 0 {
		return Bulk{}
	}
	h.bulks = append(h.bulks, b)
	return b
}

func (h *machine) writeBulk(n *Node, e WriteBulk) {
	h.w.bulkWritten += uint64(len(e.Data))
	h.w.after(h.w.bulkDelay, func() {
		if h.node == n && e.Offset+uint64(len(e.Data)) == e.Bulk.Size {
			h.bulks = append(h.bulks, e.Bulk)
		}
		h.deliver(n, BulkWritten{Seq: e.Seq})
	})
}

// The transfer outlasts many snapshot intervals.
func TestASlowReceiverNeedsOnlyOneSnapshot(t *testing.T) {
	w := newWorld(t, 1)
	w.bulkSize = 100 << 10
	w.found(3)
	l, away := w.leader(), w.follower()
	write := func(count int) {
		for range count {
			l.say(fmt.Sprint(w.now))
			w.run(20 * time.Millisecond)
		}
	}
	away.crash()
	write(100)
	w.bulkWritten = 0
	w.bulkDelay = 200 * time.Millisecond
	away.start(true)
	write(1200)
	w.runUntil(time.Second, "the member has caught up", func() bool { return len(away.app) == len(l.app) })
	if first, _ := l.node.log.FirstIndex(); w.bulkWritten != w.bulkSize || l.node.applied-first > 100 {
		t.Errorf("%d bytes were received for a file of %d, and the leader keeps %d entries", w.bulkWritten, w.bulkSize, l.node.applied-first)
	}
}

func (w *world) follower() *machine {
	if w.hosts[0] == w.leader() {
		return w.hosts[1]
	}
	return w.hosts[0]
}

func TestAMemberOverItsBudgetThrottlesOnlyData(t *testing.T) {
	w := newWorld(t, 1)
	w.found(3)
	l, slow := w.leader(), w.follower().node
	slow.snap.busy, slow.snap.held = true, slow.logBudget()
	w.run(300 * time.Millisecond)
	l.sayIn(true, strings.Repeat(".", 6*throttledBytes))
	w.run(100 * time.Millisecond)
	l.sayIn(true, "data")
	l.say("command")
	if w.run(200 * time.Millisecond); w.acked["data"] || !w.acked["command"] {
		t.Errorf("data acknowledged: %v; command acknowledged: %v", w.acked["data"], w.acked["command"])
	}
	w.runUntil(500*time.Millisecond, "the data is applied", func() bool { return w.acked["data"] })
}

func TestAnOlderLogGetsNoBulkFile(t *testing.T) {
	w := newWorld(t, 1)
	w.found(1)
	n := w.hosts[0].node
	for format, want := range map[uint64]bool{LaneFormat: false, Format: true} {
		n.roster.Format, n.log.wanted, n.snap.busy = format, true, false
		if n.maybeSnapshot(); n.takeEffects()[0].(TakeSnapshot).Bulk != want {
			t.Errorf("format %d: want Bulk to be %v", format, want)
		}
	}
}
