package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"
)

// The only voter loses its power when the witness has heard that its vote is taken, and
// before its own disk has that. It asks the witness for that vote, and gets it.
func TestTheOnlyVoterReturns(t *testing.T) {
	w := newWorld(t, 3)
	w.found(2)
	z := w.invite(26)
	w.runUntil(5*time.Second, "three voters", func() bool { return w.votes() == "a b z" })
	l := w.leader()
	other := w.hosts[1-slices.Index(w.hosts, l)]
	other.losePower(time.Hour)
	w.run(2 * time.Second)
	l.propose(Propose{Command: &Command{Rest: &SuspendVote{Name: other.self.Name, Incarnation: other.life}}})

	// The change to one voter is on both disks, and the leader's takes nothing more.
	w.until(3*time.Second, "the change", func() bool {
		c := l.node.changing
		return len(l.node.conf.GetVoters()) == 2 && c > l.node.applied && l.disk.last() >= c && l.disk.HardState.GetCommit() < c
	})
	l.hang = w.now.Add(time.Hour)
	w.until(time.Second, "the witness without a vote", func() bool { return slices.Equal(z.node.conf.GetVoters(), []uint64{uint64(l.id)}) })
	l.say("never decided")
	w.run(100 * time.Millisecond)
	if z.disk.last() <= l.disk.last() {
		t.Fatal("the witness has nothing that the voter lacks: this test shows nothing")
	}
	l.losePower(time.Second)
	w.runUntil(10*time.Second, "a leader", func() bool { return w.leader() == l && l.leadsAlone() })
	mustWork(w)
}

// until is runUntil for what lasts a moment only.
func (w *world) until(d time.Duration, what string, ok func() bool) {
	w.t.Helper()
	for end := w.now.Add(d); !ok(); w.run(10 * time.Microsecond) {
		if w.now.After(end) {
			w.fail("%s not within %v", what, d)
		}
	}
}

func (s Stored) last() uint64 {
	if len(s.Entries) == 0 {
		return s.Snapshot.GetMetadata().GetIndex()
	}
	return s.Entries[len(s.Entries)-1].GetIndex()
}

// A member whose log has a later, uncommitted change of the voters applies raft's usual log
// check to the former only voter.
func TestTheOnlyVoterOfThePast(t *testing.T) {
	w := newWorld(t, 3)
	w.found(1)
	l, h := w.hosts[0], w.join(2)
	w.until(5*time.Second, "its vote in the log", func() bool { return h.node != nil && h.node.changing > h.node.applied && h.node.applied > 0 })
	ask := func() *raftpb.Message {
		return &raftpb.Message{Type: raftpb.MsgVote.Enum(), From: new(uint64(l.id)), To: new(uint64(h.id)), Term: new(uint64(9)), LogTerm: new(uint64(1)), Index: new(uint64(1))}
	}
	m := ask()
	if h.node.trustOnlyVoter(m); m.GetLogTerm() != 1 {
		t.Error("its short log counts although others may vote")
	}
	h.node.changing = h.node.applied
	if h.node.trustOnlyVoter(m); m.GetLogTerm() != 9 {
		t.Error("the log of the only voter does not count")
	}
}

// What was asked for after a takeover had begun may be decided before the application's
// word for that takeover, which has the lower key.
func TestTheWordForATakeoverIsApplied(t *testing.T) {
	w, a, b := two(t)
	b.losePower(time.Hour)
	w.until(10*time.Second, "the takeover", func() bool { return a.node.proxy.peer != 0 })
	for i := range 100 {
		w.after(time.Duration(i)*time.Millisecond, func() { a.say(fmt.Sprint("meanwhile ", i)) })
	}
	w.runUntil(5*time.Second, "one that leads alone", a.leadsAlone)
	w.run(time.Second)
	if !slices.ContainsFunc(a.app, func(s string) bool { return strings.HasPrefix(s, "boot 1 of b is off") }) {
		t.Errorf("nobody heard that b is off: %q", a.app)
	}
}

// The same for each one of the other half.
func TestTheWordForEachOfTheOtherHalfIsApplied(t *testing.T) {
	w := halves(t, 4)
	w.hosts[2].losePower(time.Hour)
	w.hosts[3].losePower(time.Hour)
	w.runUntil(20*time.Second, "a half that goes on", func() bool { return w.voters() == 3 })
	w.run(time.Second)
	for _, name := range []string{"c", "d"} {
		if !slices.ContainsFunc(w.leader().app, func(s string) bool { return strings.HasPrefix(s, "boot 1 of "+name+" is off") }) {
			t.Errorf("nobody heard that %s is off: %q", name, w.leader().app)
		}
	}
}
