package core

import (
	"slices"
	"testing"
	"time"
)

// returning is a cluster of n members, one of which has lost its vote and has just started again.
func returning(t *testing.T, n int) (w *world, leader, back *machine) {
	w = newWorld(t, 9)
	w.found(n)
	w.power.back = time.Hour
	leader = w.leader()
	back = w.otherThan(leader)
	if n == 2 {
		w.ready()
		back.losePower(time.Hour)
	} else {
		w.off(back)
	}
	w.runUntil(5*time.Second, "one voter less", func() bool { return w.voters() == n-1 })
	back.start(true)
	return w, leader, back
}

func (w *world) otherThan(a ...*machine) *machine {
	return w.hosts[slices.IndexFunc(w.hosts, func(h *machine) bool { return !slices.Contains(a, h) })]
}

// One of two voters falls silent in the second before a third member is due to vote. The
// leader keeps its right to take over.
func TestAVoterFailsAsAThirdIsDue(t *testing.T) {
	w, _, _ := returning(t, 3)
	due := w.runUntil(15*time.Second, "three voters", func() bool { return w.voters() == 3 })
	for before := 50 * time.Millisecond; before <= time.Second; before += 50 * time.Millisecond {
		t.Run(before.String(), func(t *testing.T) {
			w, leader, back := returning(t, 3)
			w.run(due - before)
			w.otherThan(leader, back).losePower(time.Hour)
			w.run(5 * time.Second)
			mustWork(w)
		})
	}
}

// A member that has caught up fails before it votes. The only voter stays a majority.
func TestASecondVoterFailsAsItIsDue(t *testing.T) {
	w, leader, back := returning(t, 2)
	w.runUntil(5*time.Second, "a member that has caught up", func() bool { return leader.node.electable(*leader.node.roster.Member(back.id)) })
	back.losePower(time.Hour)
	w.run(5 * time.Second)
	mustWork(w)
}
