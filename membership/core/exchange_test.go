package core

import (
	"errors"
	"slices"
	"testing"
	"time"
)

// The one that is left of two takes the dead one out for good, before it came back as a
// member without a vote.
func TestRemoveTheDeadOneOfTwo(t *testing.T) {
	w, a, b := two(t)
	b.losePower(time.Hour)
	w.runUntil(5*time.Second, "a takeover", a.leadsAlone)
	a.node.confAt = w.now // what the leader would change by itself comes later
	w.command(Command{Remove: &Remove{Name: b.self.Name}})
	w.runUntil(3*time.Second, "its removal", func() bool { return a.node.roster.Named(b.self.Name) == nil })
	w.join(3)
	w.runUntil(5*time.Second, "a new second one", func() bool { return w.voters() == 2 })
	mustWork(w)
}

// A node is away while both that voted when it went are replaced: the other one of the two
// by a new machine. The remaining peers that it knows did not vote then. It comes in all
// the same.
func TestReturnWhenTheOtherVoterIsGone(t *testing.T) {
	w := newWorld(t, 10)
	w.found(3)
	w.power.back = time.Hour
	a := w.leader()
	others := slices.DeleteFunc(slices.Clone(w.hosts), func(h *machine) bool { return h == a })
	away, known := others[0], others[1]
	w.off(known)
	w.runUntil(3*time.Second, "two voters", func() bool { return w.voters() == 2 })
	known.start(true)
	w.run(2 * time.Second) // it is back, and has no vote yet
	away.losePower(time.Hour)
	w.runUntil(10*time.Second, "a takeover", func() bool { return !slices.Contains(a.node.conf.GetVoters(), uint64(away.id)) })
	w.join(4)
	w.runUntil(20*time.Second, "three voters", func() bool { return w.voters() == 3 })
	w.command(Command{Remove: &Remove{Name: a.self.Name}})
	w.runUntil(5*time.Second, "the farewell", func() bool { return a.left != nil })
	away.start(true)
	w.runUntil(5*time.Second, "equal logs", w.calm)
	mustWork(w)
}

// A removal that comes late does not hit the new machine of that name.
func TestALateRemovalHitsNobodyElse(t *testing.T) {
	w := newWorld(t, 2)
	w.found(3)
	h := w.hosts[slices.IndexFunc(w.hosts, func(h *machine) bool { return h != w.leader() })]
	removal := w.leader().node.Roster().Removal(h.self.Name)
	w.command(removal)
	w.runUntil(5*time.Second, "the farewell", func() bool { return h.left != nil })
	p := testPeer(4)
	p.Name = h.self.Name
	r := w.leader().node.Roster()
	r.Members = append(r.Members, Member{Peer: p, Role: Learner})
	if err := r.remove(*removal.Remove); !errors.Is(err, ErrNoMember) {
		t.Errorf("the next one of that name: %v", err)
	}
}
