package core

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// startOver is what the owner of a member does for one whose log is not good any more.
func (h *machine) startOver(s *StartOver) {
	h.left, h.disk = nil, Stored{}
	h.boot, h.life = max(h.boot, s.After), max(h.life, s.After)
	h.seed = &Roster{ClusterID: "id", ClusterName: "sim", Eras: s.Eras, Members: []Member{{Peer: h.self, Role: Joining}}}
	for _, p := range s.Peers {
		h.seed.Members = append(h.seed.Members, Member{Peer: p, Role: Voter})
	}
	h.w.seen = append(h.w.seen, h.self.Name+": "+s.Error())
	h.w.after(time.Millisecond, func() { h.start(true) })
}

func (w *world) saw(what string) int {
	n := 0
	for _, s := range w.seen {
		if strings.Contains(s, what) {
			n++
		}
	}
	return n
}

// write has a member propose something, and waits until it is acknowledged.
func (w *world) write(h *machine, data string) {
	w.t.Helper()
	h.say(data)
	w.runUntil(5*time.Second, data, func() bool { return w.acked[data] })
}

// Three of five burn. The other two do not go on, whatever happens, until a person says
// that everybody else is off. Then one of them does, and when the three come back after
// all, they are a majority of the old cluster, and are not taken for one.
func TestRecoverFromAMinority(t *testing.T) {
	w := newWorld(t, 5)
	w.found(5)
	w.runUntil(5*time.Second, "calm", w.calm)
	a, b := w.hosts[0], w.hosts[1]
	lost := w.hosts[2:]
	w.write(a, "known to all")
	for _, h := range []*machine{a, b} { // what is written now only the others have
		for _, o := range lost {
			w.cut[[2]ID{h.id, o.id}], w.cut[[2]ID{o.id, h.id}] = true, true
		}
	}
	w.run(3 * time.Second)
	w.write(lost[0], "known to the lost")
	w.run(time.Second)
	for _, h := range lost {
		h.losePower(time.Hour)
	}
	w.cut = map[[2]ID]bool{}
	w.run(5 * time.Second)

	names := func(hs ...*machine) (out []string) {
		for _, h := range hs {
			out = append(out, h.self.Name)
		}
		return out
	}
	refused := func(off []string, want error) {
		t.Helper()
		key := a.propose(Recover{Off: off, Data: []byte("no")})
		if err := a.answer[key].Err; !errors.Is(err, want) {
			t.Fatalf("with %v off: %v, want %v", off, err, want)
		}
	}
	refused(names(w.hosts[1:]...), ErrStillOn) // b is there
	b.losePower(time.Hour)
	w.run(5 * time.Second)
	refused(names(lost...), ErrNotNamed)
	if w.leader() != nil || a.node.View().Quorum {
		t.Fatal("a minority leads")
	}
	p := a.node.Prospect()
	if p.Majority || !p.Voter || len(p.Others) != 4 || p.Others[0].Last == 0 || p.Committed == 0 {
		t.Fatalf("the prospect is %+v", p)
	}
	a.asked[a.life<<32|a.key+1] = "recovered"
	a.propose(Recover{Off: names(w.hosts[1:]...), Data: []byte("recovered")})
	w.runUntil(3*time.Second, "a majority of one", func() bool { return a.leadsAlone() && w.acked["recovered"] })
	delete(w.acked, "known to the lost") // that is the price
	w.write(a, "after it")
	a.crash()
	a.start(false)
	w.runUntil(3*time.Second, "the same after a restart", a.leadsAlone)

	before := w.oldLeaders()
	for _, h := range w.hosts[1:] {
		h.start(true)
	}
	w.runUntil(30*time.Second, "five voters", func() bool { return w.voters() == 5 })
	w.settle()
	for _, h := range w.hosts {
		if slices.Contains(h.app, "known to the lost") || !slices.Contains(h.app, "after it") {
			t.Errorf("%s has %q", h.self.Name, h.app)
		}
	}
	if got := w.saw("will resynchronize as a non-voting member"); got != 4 {
		t.Errorf("%d members started over, want 4", got)
	}
	if now := w.oldLeaders(); now != before {
		t.Errorf("the old cluster has had %d more leaders", now-before)
	}
}

// The member that is left has lost its vote before, so the old voters need no word of it to be a majority.
// If they hear it from their start on, they never lead again. Otherwise they end when they do.
func TestRecoverOnAMemberWithoutAVote(t *testing.T) {
	for seed := range uint64(12) {
		members, apart := 2+int(seed%2), seed%4 >= 2
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w := newWorld(t, seed)
			w.found(members)
			w.runUntil(5*time.Second, "calm", w.calm)
			left, others := w.hosts[members-1], w.hosts[:members-1]
			w.command(Command{Rest: &SuspendVote{Name: left.self.Name, Incarnation: left.life}})
			w.runUntil(20*time.Second, "one voter less", func() bool { return w.voters() == members-1 })
			w.run(time.Second)
			var off []string
			for _, h := range others {
				h.losePower(time.Hour)
				off, w.cut[[2]ID{left.id, h.id}], w.cut[[2]ID{h.id, left.id}] = append(off, h.self.Name), apart, apart
			}
			left.crash()
			left.start(true)
			w.run(5 * time.Second)
			left.propose(Recover{Off: off, Data: []byte("recovered")})
			w.runUntil(3*time.Second, "a majority of one", left.leadsAlone)
			before := w.oldLeaders()
			for _, h := range others {
				h.start(true)
			}
			w.run(10 * time.Second)
			if led := w.oldLeaders() > before; led != apart {
				t.Errorf("the old cluster has had a leader: %v", led)
			}
			w.cut = map[[2]ID]bool{}
			w.runUntil(20*time.Second, "all start over", func() bool { return w.saw("will resynchronize as a non-voting member") == members-1 })
		})
	}
}

// oldLeaders counts the terms of the first era that had a leader.
func (w *world) oldLeaders() int {
	n := 0
	for at := range w.leaders {
		if at.era == "" {
			n++
		}
	}
	return n
}

// The lost ones come back and can not hear the member that went on without them. They are a
// cluster again, which is the risk of wrongly confirming them off. When the network works
// again, one of both ends: the older one.
func TestTheOldClusterEndsWhenItHearsOfTheNewOne(t *testing.T) {
	for seed := range uint64(10) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w := newWorld(t, seed)
			w.found(3)
			w.runUntil(5*time.Second, "calm", w.calm)
			w.run(time.Second)
			a, b, c := w.hosts[0], w.hosts[1], w.hosts[2]
			b.losePower(time.Hour)
			c.losePower(time.Hour)
			w.run(5 * time.Second)
			a.propose(Recover{Off: []string{"b", "c"}, Data: []byte("recovered")})
			w.runUntil(3*time.Second, "a majority of one", a.leadsAlone)
			for _, h := range []*machine{b, c} {
				w.cut[[2]ID{a.id, h.id}], w.cut[[2]ID{h.id, a.id}] = true, true
			}
			b.start(true)
			c.start(true)
			w.runUntil(5*time.Second, "the old cluster", func() bool { return b.node.View().Leading || c.node.View().Leading })
			for i := range 1 + int(seed) {
				b.say(fmt.Sprint("old ", i))
			}
			w.run(time.Second)
			clear(w.acked) // that is the price
			w.write(a, "new")
			w.cut = map[[2]ID]bool{}
			w.runUntil(20*time.Second, "three voters", func() bool { l := w.leader(); return l != nil && l.node.era != "" && w.voters() == 3 })
			w.settle()
		})
	}
}

// A disk that was reset to an old copy has forgotten what it confirmed. Together with
// one that never had it, it would be a majority without it.
func TestAnOldCopyOfADiskDoesNotVote(t *testing.T) {
	oldCopy(t, newWorld(t, 2))
}

// The same, and nobody remembers.
func TestAnOldCopyOfADiskWouldVote(t *testing.T) {
	defer func() {
		if v, ok := recover().(violation); !ok || !strings.Contains(string(v), "lacks what was acknowledged") {
			t.Errorf("it is not noticed that the rule is missing: %v", v)
		}
	}()
	w := newWorld(t, 2)
	w.bent.disks = true
	oldCopy(t, w)
}

func oldCopy(t *testing.T, w *world) {
	w.found(3)
	w.runUntil(5*time.Second, "calm", w.calm)
	w.run(time.Second)
	a := w.leader()
	var b, c *machine
	for _, h := range w.hosts {
		switch {
		case h == a:
		case b == nil:
			b = h
		default:
			c = h
		}
	}
	w.write(a, "before")
	copied, life := b.stored(), b.life
	w.run(time.Second)

	w.cut[[2]ID{a.id, c.id}] = true // c hears only b
	a.say("acknowledged")
	w.run(300 * time.Millisecond)
	if !w.acked["acknowledged"] || slices.Contains(c.app, "acknowledged") {
		t.Fatal("the test is about an entry that c lacks")
	}
	a.losePower(time.Hour)
	b.losePower(time.Hour)
	w.cut = map[[2]ID]bool{}
	b.disk = copied
	b.life = life
	b.start(true)
	w.run(10 * time.Second)
	if l := w.leader(); l != nil {
		w.fail("%s leads, and lacks what was acknowledged", l.self.Name)
	}
	a.start(true)
	w.runUntil(20*time.Second, "three voters", func() bool { return w.voters() == 3 && b.node != nil && b.node.View().Named(b.self.Name).Voter })
	w.settle()
	if got := w.saw("old copy: its log ends at"); got == 0 || w.saw("lapsed") > 2 {
		t.Errorf("it was told %d times, as %d events", got, w.saw("lapsed"))
	}
}

// The copy is so old that even its count of starts is: others would not hear it at all.
func TestAnOldCopyOfADiskCountsOn(t *testing.T) {
	for members := 2; members <= 3; members++ {
		t.Run(fmt.Sprint(members, " members"), func(t *testing.T) {
			w := newWorld(t, 3)
			w.found(members)
			w.runUntil(5*time.Second, "calm", w.calm)
			w.run(2 * time.Second)
			if members == 2 {
				w.ready()
			}
			b := w.hosts[1]
			copied, boot, life := b.stored(), b.boot, b.life
			for i := range 3 {
				b.crash()
				b.start(true)
				w.runUntil(20*time.Second, "it is back", func() bool { return w.voters() == members && w.calm() })
				b.say(fmt.Sprint("life ", i)) // so the log knows of it
				w.run(time.Second)
			}
			if members == 2 {
				w.ready()
			}
			b.crash()
			b.disk, b.boot, b.life = copied, boot, life
			b.start(true)
			w.runUntil(30*time.Second, "it is back as a later life", func() bool { return w.voters() == members && b.life > life+3 && w.calm() })
			w.settle()
		})
	}
}

// recoveries has a cluster lose its majority again and again, each time at another moment
// and with another survivor, and the lost ones come back in any order while packets are
// lost and links are cut. Each era keeps what was acknowledged in it, and nobody
// else's log.
func (w *world) recoveries(members int) {
	w.found(members)
	for round := range 3 {
		for range 20 {
			w.client()
			w.run(time.Duration(w.rand.Int64N(int64(50 * time.Millisecond))))
		}
		left := w.hosts[w.rand.IntN(len(w.hosts))]
		var off []string
		for _, i := range w.rand.Perm(len(w.hosts)) {
			if h := w.hosts[i]; h != left {
				h.losePower(time.Hour)
				off = append(off, h.self.Name)
				left.say(fmt.Sprintf("round %d without %d", round, len(off)))
				w.run(time.Duration(w.rand.Int64N(int64(300 * time.Millisecond))))
			}
		}
		if w.rand.IntN(2) == 0 {
			left.crash()
			left.start(true)
		}
		w.run(2 * time.Second)
		left.asked[left.life<<32|left.key+1] = fmt.Sprint("recovered ", round)
		left.propose(Recover{Off: off, Data: fmt.Append(nil, "recovered ", round)})
		w.runUntil(5*time.Second, "a majority of one", left.leadsAlone)
		clear(w.acked) // that is the price
		w.write(left, fmt.Sprint("after it ", round))

		w.loss = 0.2 * w.rand.Float64()
		for _, i := range w.rand.Perm(len(w.hosts)) {
			if h := w.hosts[i]; h != left {
				h.start(true)
				w.client()
				w.run(time.Duration(w.rand.Int64N(int64(time.Second))))
			}
		}
		w.loss = 0
		w.runUntil(40*time.Second, "all voters", func() bool { return w.voters() == members && w.calm() })
		w.settle()
	}
}

func TestStormOfRecoveries(t *testing.T) {
	for seed := range uint64(30) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { newWorld(t, seed).recoveries(3 + int(seed%3)) })
	}
}

// A starting member asks every peer that it hears. One whose messages do not get through
// must not keep the others out for ever.
func TestAMuteMemberDoesNotBlockReadmission(t *testing.T) {
	w := newWorld(t, 4)
	w.found(3)
	w.runUntil(5*time.Second, "calm", w.calm)
	w.run(time.Second)
	for _, h := range w.hosts {
		h.crash()
	}
	w.mute = w.hosts[2].id
	for _, h := range w.hosts {
		h.start(true)
	}
	limit := (readmitTimeouts + 1) * w.hosts[0].cfg.FailureTimeout
	w.runUntil(limit, "a leader", func() bool { return w.leader() != nil })
	w.mute = 0
	w.runUntil(5*time.Second, "all are in", w.calm)
	w.settle()
}
