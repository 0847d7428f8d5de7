package core

import (
	"fmt"
	"testing"
	"time"
)

// Of ten members seven vote. When voters are stopped, in good order and one after the
// other, members take their places that only listened before: there is a majority for
// as long as four are left.
func TestTheVotesGoToWhoIsThere(t *testing.T) {
	w := newWorld(t, 3)
	w.found(10)
	w.runUntil(10*time.Second, "seven voters", func() bool { return w.voters() == MaxVoters })
	for left := 9; left >= 4; left-- {
		l := w.leader()
		for _, h := range w.hosts {
			if h != l && h.node != nil {
				h.crash()
				break
			}
		}
		w.run(16 * time.Second)
		mustWork(w)
	}
	for _, h := range w.hosts {
		if h.node == nil {
			h.start(false)
		}
	}
	w.settle()
	if v := w.voters(); v != MaxVoters {
		t.Errorf("%d voters", v)
	}
}

// An observer gets all and never votes. It is missed when it is gone, also by a leader
// that has never heard it.
func TestObserver(t *testing.T) {
	w := newWorld(t, 4)
	w.found(1)
	token := Token{ID: "o", Hash: make([]byte, 32), Expires: w.now.Add(time.Hour), UsesLeft: 1}
	w.command(Command{CreateToken: &CreateToken{Now: w.now, Token: token}})
	m := w.command(Command{Admit: &Admit{Now: w.now, Token: token.ID, Hash: token.Hash, Peer: testPeer(15), Observer: true}}).(Member)
	o := w.machine(m.Peer)
	o.seed = w.leader().node.Roster()
	o.start(true)
	w.run(15 * time.Second)
	o.say("here I am")
	w.run(time.Second)
	if v := w.voters(); v != 1 || len(w.acked) != 1 {
		t.Fatalf("%d voters, %d acknowledged", v, len(w.acked))
	}
	o.crash()
	a := w.hosts[0]
	a.crash()
	a.start(true)
	w.runUntil(10*time.Second, "the loss of the observer", func() bool { return a.node.View().Named(o.self.Name).State == StateLost })
}

// A learner gets an entry once it is committed: it writes to its disk once, where a voter
// writes what it has and then that it is committed.
func TestALearnerWritesOnce(t *testing.T) {
	w := newWorld(t, 5)
	w.found(MaxVoters + 3)
	w.settle()
	writes := func(voters bool) (n int) {
		for _, h := range w.hosts {
			if voter, _ := inConf(h.node.conf, h.id); voter == voters {
				n += int(h.node.lastSeq)
			}
		}
		return n
	}
	const said = 20
	voters, others := writes(true), writes(false)
	for i := range said {
		w.leader().say(fmt.Sprint("word ", i))
		w.run(50 * time.Millisecond)
		for _, h := range w.hosts {
			if h.node.applied != w.leader().node.applied {
				t.Fatalf("%s has applied %d, the leader %d", h.self.Name, h.node.applied, w.leader().node.applied)
			}
		}
	}
	voters, others = writes(true)-voters, writes(false)-others
	if voters < 2*said*MaxVoters || others > said*3*5/4 { // a tick may come between
		t.Errorf("%d writes by %d voters, %d by 3 others", voters, MaxVoters, others)
	}
}
