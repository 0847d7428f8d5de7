package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// stallTime is when a member whose streams are cut is lost, at the latest, with a failure timeout of a second.
const stallTime = cutAfter + 3*time.Second

// calmWorld is a cluster that member 1 leads.
func calmWorld(t *testing.T, members int) *world {
	w := newWorld(t, 1)
	w.found(members)
	w.lead(1)
	w.power.back = time.Hour
	w.forgetEvents()
	return w
}

func (w *world) forgetEvents() {
	for _, h := range w.hosts {
		h.events = nil
	}
}

// block cuts the streams from a member, to it, or both.
func (w *world) block(id ID, from, to bool) {
	for _, o := range w.hosts {
		if o.id != id {
			w.blocked[[2]ID{id, o.id}], w.blocked[[2]ID{o.id, id}] = from, to
		}
	}
}

// lost are the members that anybody has declared lost.
func (w *world) lost() (ids []ID) {
	for _, h := range w.hosts {
		for _, e := range h.events {
			if e.Kind == Lost && !slices.Contains(ids, e.Peer) {
				ids = append(ids, e.Peer)
			}
		}
	}
	return ids
}

// loses waits until one member is lost, and sees that the others go on and that it knows of no quorum.
func (w *world) loses(id ID, limit time.Duration) {
	w.t.Helper()
	w.runUntil(limit, "a verdict", func() bool { return len(w.lost()) > 0 })
	if w.host(id).node.View().Quorum {
		w.fail("%d is lost and has quorum", id)
	}
	w.run(15 * time.Second)
	if lost := w.lost(); !slices.Equal(lost, []ID{id}) || w.leader().id == id {
		w.fail("%v are lost, and %d leads", lost, w.leader().id)
	}
	mustWork(w)
}

func (w *world) allUp() bool {
	return w.leader() != nil && !slices.ContainsFunc(w.hosts, func(h *machine) bool {
		return slices.ContainsFunc(h.node.View().Members, func(m MemberView) bool { return m.State != Up || m.CutFrom != nil || m.Stalled })
	})
}

// Each of the six streams of three members may be cut. A member is lost only if it has no partner and the other two have
// each other. If nobody has a partner, all keep their quorum.
func TestAllCutsOfStreamsAmongThree(t *testing.T) {
	for mask := range 1 << len(edges) {
		t.Run(fmt.Sprintf("cut %06b", mask), func(t *testing.T) {
			w := calmWorld(t, 3)
			for i, e := range edges {
				w.blocked[e] = mask&(1<<i) != 0
			}
			pairs := both(w.blocked)
			if len(pairs) == 1 {
				w.loses(6-pairs[0][0]-pairs[0][1], stallTime)
			} else {
				w.run(2 * stallTime)
				w.nobodyLost()
				for _, h := range w.hosts {
					if !h.node.View().Quorum {
						w.fail("%s has no quorum", h.self.Name)
					}
				}
			}
			if len(pairs) > 0 {
				mustWork(w)
			}
			clear(w.blocked)
			w.runUntil(5*time.Second, "all up again", w.allUp)
			mustWork(w)
		})
	}
}

func TestAllTellOfACutLongBeforeTheVerdict(t *testing.T) {
	w := calmWorld(t, 3)
	w.block(3, true, false)
	for _, want := range []string{"a", "a b"} {
		w.run(overdueAfter + 400*time.Millisecond)
		for _, h := range w.hosts {
			if got := strings.Join(h.node.View().Named("c").CutFrom, " "); got != want {
				t.Errorf("%s says that c is cut from %q, want %q", h.self.Name, got, want)
			}
		}
	}
}

// In a large cluster, a learner is missed when it has something to say or to learn.
func TestWhoeverHasNoStreamsIsLost(t *testing.T) {
	for _, x := range []struct {
		members int
		id      ID
	}{{4, 1}, {5, 4}, {9, 1}, {9, 2}, {9, 9}} {
		for _, from := range []bool{true, false} {
			t.Run(fmt.Sprintf("%d of %d, from it %t", x.id, x.members, from), func(t *testing.T) {
				w := calmWorld(t, x.members)
				w.run(time.Second)
				w.block(x.id, from, !from)
				w.host(x.id).say("its service has failed")
				w.loses(x.id, stallTime+time.Second)
			})
		}
	}
}

func TestAHungDiskLosesItsMember(t *testing.T) {
	for _, id := range []ID{1, 3} {
		w := calmWorld(t, 3)
		w.host(id).hang = w.now.Add(time.Hour)
		w.host(2).say("anything")
		w.run(w.host(id).cfg.DiskFailure - time.Second)
		if w.nobodyLost(); !w.host(2).node.View().Members[id-1].DiskHangs {
			t.Errorf("nobody tells that the disk of %d hangs", id)
		}
		w.loses(id, 4*time.Second)
	}
}

// What has stalled all ends for one after the other.
func TestNobodyIsLostForComingBackLast(t *testing.T) {
	t.Run("streams", func(t *testing.T) {
		w := calmWorld(t, 3)
		for _, e := range edges {
			w.blocked[e] = true
		}
		w.run(time.Minute)
		w.blocked[[2]ID{1, 2}], w.blocked[[2]ID{2, 1}] = false, false
		w.run(4 * time.Second)
		clear(w.blocked)
		w.runUntil(5*time.Second, "all up again", w.allUp)
		w.nobodyLost()
	})
	t.Run("disks", func(t *testing.T) {
		w := calmWorld(t, 3)
		for i, h := range w.hosts {
			h.hang = w.now.Add(time.Minute + time.Duration(i)*4*time.Second)
		}
		w.host(1).say("anything")
		w.run(80 * time.Second)
		w.nobodyLost()
		mustWork(w)
	})
}

// A snapshot that takes longer than any limit here, over a slow way.
func TestAMemberThatCatchesUpIsNotStalled(t *testing.T) {
	w := calmWorld(t, 3)
	late := w.host(3)
	late.crash()
	for i := range 100 {
		w.host(1).say(fmt.Sprint(i, strings.Repeat("x", 2000)))
		w.run(20 * time.Millisecond)
	}
	w.slow = 150 * time.Millisecond
	late.start(true)
	w.run(3 * time.Second)
	w.forgetEvents()
	if took := w.runUntil(2*time.Minute, "the snapshot", func() bool { return len(late.app) == 100 }); took < stallTime {
		t.Fatalf("it took only %v", took)
	}
	w.nobodyLost()
}

func TestLossIsNoCut(t *testing.T) {
	w := calmWorld(t, 3)
	w.loss = 0.2
	w.run(10 * time.Second)
	w.block(3, true, true) // as TCP may be for a while
	w.run(2 * stallTime)
	w.nobodyLost()
	w.runUntil(lossyPace*stallTime, "a verdict", func() bool { return slices.Equal(w.lost(), []ID{3}) })
}

func TestOneOfTwoTakesOverWhenAStreamIsCut(t *testing.T) {
	for _, e := range edges[:2] {
		w, a, b := two(t)
		w.stagger, w.blocked[e] = time.Second, true
		w.runUntil(stallTime, "a takeover", a.leadsAlone)
		if w.run(5 * time.Second); a.off || !b.off {
			t.Errorf("cut %v: a is off: %t, b: %t", e, a.off, b.off)
		}
	}
}

func TestAHalfTakesOverFromOneWithoutStreams(t *testing.T) {
	w := halves(t, 4)
	w.block(1, true, true)
	w.block(2, true, true)
	w.runUntil(stallTime+10*time.Second, "a takeover", func() bool { return w.voters() == 3 })
	if !w.host(1).off || !w.host(2).off || w.host(3).off || w.host(4).off {
		t.Error("others are off than the two without streams")
	}
}

// The nodes are healthy, and the witness is not needed.
func TestAWitnessWithoutStreamsCostsNoNode(t *testing.T) {
	w := calmWorld(t, 2)
	witness := w.invite(3)
	w.runUntil(5*time.Second, "its vote", func() bool { return w.voters() == 3 })
	w.block(witness.id, true, true)
	w.loses(witness.id, stallTime)
}

func TestAnOlderMemberIsNotAsked(t *testing.T) {
	w := calmWorld(t, 3)
	for _, h := range w.hosts {
		h.node.roster.Format, h.node.format = stallFormat-1, stallFormat-1
	}
	w.block(3, true, true)
	w.run(2 * stallTime)
	w.nobodyLost()
}
