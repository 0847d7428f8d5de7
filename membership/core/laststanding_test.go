package core

import (
	"testing"
	"time"
)

// off takes the power of a machine for good, and its vote as the controller does once
// that is confirmed.
func (w *world) off(h *machine) {
	h.losePower(time.Hour)
	w.run(2 * time.Second)
	w.command(Command{Rest: &SuspendVote{Name: h.self.Name, Incarnation: h.life}})
}

// Seven nodes are lost one after the other, each after the one before was fenced and
// its vote taken: the last one still works. Then all return.
func TestTheLastOneStanding(t *testing.T) {
	w := newWorld(t, 4)
	w.found(7)
	w.power.back = time.Hour
	for left := 6; left >= 2; left-- {
		l := w.leader()
		for _, h := range w.hosts {
			if h != l && h.node != nil {
				w.off(h)
				break
			}
		}
		w.runUntil(3*time.Second, "one voter less", func() bool { return w.voters() == left })
		mustWork(w)
	}
	w.runUntil(5*time.Second, "the right on both sides", func() bool { return w.leader().node.hasTakeoverRight() })
	l := w.leader()
	l.losePower(time.Hour)
	w.runUntil(5*time.Second, "one that leads alone", func() bool { return w.leader() != nil && w.leader().leadsAlone() })
	mustWork(w)

	for _, h := range w.hosts {
		if h.node == nil {
			h.start(true)
		}
	}
	w.runUntil(5*time.Second, "a second voter", func() bool { return w.voters() == 2 })
	w.run(5 * time.Second)
	if v := w.voters(); v != 2 {
		t.Errorf("%d voters before anybody was stable", v)
	}
	w.runUntil(15*time.Second, "all voters", func() bool { return w.voters() == 7 })
	w.settle()
}

// A flapping member does not get its vote back.
func TestAFlappingMemberHasNoVote(t *testing.T) {
	w := newWorld(t, 5)
	w.found(3)
	h := w.hosts[2]
	if h == w.leader() {
		h = w.hosts[1]
	}
	w.off(h)
	w.runUntil(3*time.Second, "one voter less", func() bool { return w.voters() == 2 })
	for range 3 {
		h.start(true)
		w.run(8 * time.Second)
		if v := w.voters(); v != 2 {
			t.Fatalf("%d voters", v)
		}
		h.crash()
		w.run(3 * time.Second)
	}
	h.start(true)
	w.runUntil(12*time.Second, "three voters", func() bool { return w.voters() == 3 })
}

// With a witness the last one needs no right: each loss is dealt with by a majority,
// and at the end the witness is not needed either.
func TestTheLastOneStandingBesideAWitness(t *testing.T) {
	w := newWorld(t, 6)
	w.found(4)
	z := w.invite(26)
	w.power.back = time.Hour
	w.runUntil(5*time.Second, "the witness's vote", func() bool { return w.votes() == "a b c d z" })
	for left := 3; left >= 1; left-- {
		for _, h := range w.hosts {
			if h != w.leader() && h != z && h.node != nil {
				w.off(h)
				break
			}
		}
		w.runUntil(5*time.Second, "an odd number of voters", func() bool { return w.voters() == left+1-left%2 })
		mustWork(w)
	}
	w.off(z)
	mustWork(w)
}

// A restarted leader has never heard a member that was already off. It still declares a
// former voter lost, but not a member that never started.
func TestANewLeaderMissesAFormerVoter(t *testing.T) {
	w := newWorld(t, 7)
	w.found(3)
	l := w.leader()
	var h *machine
	for _, o := range w.hosts {
		if o != l {
			h = o
		}
	}
	w.off(h)
	w.runUntil(3*time.Second, "one voter less", func() bool { return w.voters() == 2 })
	for _, o := range w.hosts {
		if o != h {
			o.crash()
		}
	}
	for _, o := range w.hosts {
		if o != h {
			o.start(false)
		}
	}
	w.runUntil(10*time.Second, "a leader that misses "+h.self.Name, func() bool {
		l := w.leader()
		return l != nil && l.node.View().Named(h.self.Name).State == StateLost
	})
}

// A member without a vote notices that its leader leads no more, though it hears it.
func TestALearnerKnowsWhenNobodyLeads(t *testing.T) {
	w := newWorld(t, 8)
	w.found(3)
	l := w.leader()
	var rest []*machine
	for _, o := range w.hosts {
		if o != l {
			rest = append(rest, o)
		}
	}
	w.off(rest[0])
	w.runUntil(3*time.Second, "one voter less", func() bool { return w.voters() == 2 })
	rest[0].start(true)
	w.run(2 * time.Second)
	w.power.back = time.Hour
	rest[1].losePower(time.Hour)
	w.runUntil(3*time.Second, "no quorum for the learner", func() bool { return !rest[0].node.View().Quorum })
}
