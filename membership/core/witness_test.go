package core

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// invite admits a witness and starts it.
func (w *world) invite(n int) *machine {
	token := Token{ID: fmt.Sprint("witness", n), Hash: make([]byte, 32), Expires: w.now.Add(time.Hour), UsesLeft: 1}
	w.command(Command{CreateToken: &CreateToken{Now: w.now, Token: token}})
	m := w.command(Command{Admit: &Admit{Now: w.now, Token: token.ID, Hash: token.Hash, Peer: testPeer(n), Witness: true}}).(Member)
	h := w.machine(m.Peer)
	h.seed = w.leader().node.Roster()
	h.start(true)
	return h
}

// votes lists the voters, as the leader has it.
func (w *world) votes() string {
	l := w.leader()
	if l == nil {
		return "nobody leads"
	}
	var names []string
	for _, m := range l.node.View().Members {
		if m.Voter {
			names = append(names, m.Name)
		}
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

// The witness votes where the nodes are an even number, and only there.
func TestWitnessMakesTheVotersOdd(t *testing.T) {
	w := newWorld(t, 1)
	w.found(1)
	w.invite(26)
	for _, step := range []struct {
		what string
		do   func()
		want string
	}{
		{"one node needs nobody", func() {}, "a"},
		{"two nodes", func() { w.join(2) }, "a b z"},
		{"a third one", func() { w.join(3) }, "a b c"},
		{"a fourth one", func() { w.join(4) }, "a b c d z"},
		{"the fourth one leaves", func() { w.command(Command{Remove: &Remove{Name: "d"}}) }, "a b c"},
		{"and the third one", func() { w.command(Command{Remove: &Remove{Name: "c"}}) }, "a b z"},
		{"and the second one", func() { w.command(Command{Remove: &Remove{Name: "b"}}) }, "a"},
	} {
		step.do()
		w.run(5 * time.Second)
		if got := w.votes(); got != step.want {
			t.Errorf("%s: %s vote, want %s", step.what, got, step.want)
		}
	}
	l := w.leader()
	second := Admit{Now: w.now, Token: "t", Hash: make([]byte, 32), Peer: testPeer(25), Witness: true}
	l.propose(Propose{Command: &Command{CreateToken: &CreateToken{Now: w.now, Token: Token{ID: "t", Hash: second.Hash, Expires: w.now.Add(time.Hour), UsesLeft: 1}}}})
	key := l.propose(Propose{Command: &Command{Admit: &second}})
	w.run(time.Second)
	if err := l.answer[key].Err; !errors.Is(err, ErrWitness) {
		t.Errorf("a second witness: %v", err)
	}
	key = l.propose(Propose{Command: &Command{Remove: &Remove{Name: "a"}}})
	w.run(time.Second)
	if err := l.answer[key].Err; !errors.Is(err, ErrLastVoter) {
		t.Errorf("the last node beside a witness leaves: %v", err)
	}
}

// Two nodes are cut apart, and both reach the witness: one leads, nobody is to be
// fenced for that. Then the leader dies: the other one goes on with the witness.
func TestWitnessDecidesBetweenTwo(t *testing.T) {
	for seed := range uint64(10) {
		w := newWorld(t, seed)
		w.found(2)
		z := w.invite(26)
		w.runUntil(5*time.Second, "three voters", func() bool { return w.votes() == "a b z" })
		a, b := w.hosts[0], w.hosts[1]
		w.cut[[2]ID{a.id, b.id}], w.cut[[2]ID{b.id, a.id}] = true, true
		w.run(5 * time.Second)
		l := w.leader()
		if l == nil || l == z {
			t.Fatalf("seed %d: cut apart, %v leads", seed, l)
		}
		if request := l.node.View().Fence; request != (TakeoverRequest{}) {
			t.Errorf("seed %d: with a majority nobody takes over: %v", seed, request)
		}
		clear(w.cut)
		w.run(2 * time.Second)
		l = w.leader()
		l.crash()
		w.runUntil(3*time.Second, "the other node leads", func() bool { n := w.leader(); return n != nil && n != l && n != z })
		l.start(true)
		w.settle()
	}
}

// The dead leader and the witness have an entry that the other node lacks. raft
// elects the witness, which brings it there and then hands the leadership on.
func TestWitnessShipsWhatIsMissing(t *testing.T) {
	ledOnce := false
	for seed := range uint64(10) {
		w := newWorld(t, seed)
		w.found(2)
		z := w.invite(26)
		w.runUntil(5*time.Second, "three voters", func() bool { return w.votes() == "a b z" })
		l := w.leader()
		other := w.hosts[0]
		if l == other {
			other = w.hosts[1]
		}
		w.cut[[2]ID{l.id, other.id}] = true
		l.say("precious")
		w.run(100 * time.Millisecond)
		if !w.acked["precious"] {
			t.Fatalf("seed %d: not acknowledged with the witness", seed)
		}
		l.crash()
		clear(w.cut)
		w.runUntil(5*time.Second, "the other node leads", func() bool {
			ledOnce = ledOnce || w.leader() == z
			return w.leader() == other
		})
		w.run(100 * time.Millisecond)
		if !slices.Contains(other.app, "precious") {
			t.Errorf("seed %d: %s leads without what was acknowledged", seed, other.self.Name)
		}
	}
	if !ledOnce {
		t.Error("the witness never had to lead: this test shows nothing")
	}
}

func TestStormWithWitness(t *testing.T) {
	for _, members := range []int{2, 4} {
		for seed := range uint64(8) {
			t.Run(fmt.Sprintf("%d nodes seed %d", members, seed), func(t *testing.T) {
				w := newWorld(t, seed)
				w.found(members)
				z := w.invite(26)
				w.runUntil(5*time.Second, "its vote", func() bool { return w.voters() == members+1 })
				led, since := time.Duration(0), w.now
				for at := time.Duration(0); at < 20*time.Second; at += 20 * time.Millisecond {
					w.after(at, w.client)
					w.after(at, func() {
						if w.leader() == z {
							led += 20 * time.Millisecond
						}
					})
				}
				for at := time.Duration(0); at < 20*time.Second; at += 700 * time.Millisecond {
					w.after(at, w.chaos)
				}
				w.run(24 * time.Second)
				w.settle()
				if l := w.leader(); l == z {
					w.run(3 * time.Second)
					if w.leader() == z {
						t.Errorf("the witness keeps the leadership while all is well")
					}
				}
				if led > 12*time.Second {
					t.Errorf("the witness led for %v of %v", led, w.now.Sub(since))
				}
			})
		}
	}
}

func TestAWitnessTakesTheFailureTimeoutOfItsLeader(t *testing.T) {
	w := probed(t, 1, 2, quick)
	z := w.invite(26)
	w.runUntil(5*time.Second, "the quick timeout", func() bool { return z.node.View().FailureTimeout == quick })
}
