package core

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// traffic counts the effects of all members.
type traffic struct {
	messages, messageBytes   int
	datagrams, datagramBytes int
	peerTables               int
}

func (t *traffic) count(e Effect) {
	switch e := e.(type) {
	case SendMessage:
		t.messages++
		t.messageBytes += len(e.Payload)
	case SendDatagram:
		t.datagrams++
		t.datagramBytes += len(e.Payload)
	case SetPeers:
		t.peerTables++
	}
}

func (w *world) measure(what string, do func()) traffic {
	w.t.Helper()
	w.traffic = traffic{}
	start := w.now
	do()
	w.t.Logf("%d members, %s: %v, %+v", len(w.hosts), what, w.now.Sub(start), w.traffic)
	return w.traffic
}

// largeWorld forms a cluster on a network that keeps messages in order, as streams do.
func largeWorld(t *testing.T, members int) *world {
	w := newWorld(t, 1)
	w.slow, w.power.back = time.Nanosecond, time.Hour
	w.cfg = DefaultConfig()
	w.cfg.FailureTimeout = time.Second
	w.found(MaxVoters + 2)
	formed := w.measure("forming", func() {
		l, token := w.leader(), Token{ID: "all", Hash: make([]byte, 32), Expires: w.now.Add(time.Hour), UsesLeft: members}
		w.command(Command{CreateToken: &CreateToken{Now: w.now, Token: token}})
		for len(w.hosts) < members {
			key := l.propose(Propose{Command: &Command{Admit: &Admit{Now: w.now, Token: token.ID, Hash: token.Hash, Peer: testPeer(len(w.hosts) + 1)}}})
			w.runUntil(time.Second, "an admission", func() bool { return l.answer[key].Value != nil })
			h := w.machine(l.answer[key].Value.(Member).Peer)
			h.seed = l.node.Roster()
			h.start(true)
		}
		w.runUntil(time.Minute, "the whole log on all members", w.allApplied)
	})
	if formed.peerTables > members*members/2 || formed.messageBytes > 1000*members*members {
		t.Error("forming takes too many peer tables or bytes")
	}
	w.run(2 * time.Second)
	return w
}

func (w *world) running() []*machine {
	return slices.DeleteFunc(slices.Clone(w.hosts), func(h *machine) bool { return h.node == nil })
}

func (w *world) allApplied() bool {
	l := w.leader()
	return !slices.ContainsFunc(w.running(), func(h *machine) bool { return h.node.applied != l.node.applied })
}

// promptly is enough for a few writes, and much less than a tick.
const promptly = 20 * time.Millisecond

func (w *world) mustRead(hosts ...*machine) {
	w.t.Helper()
	applied := w.leader().node.applied
	for _, h := range hosts {
		h.propose(Read{})
	}
	w.run(promptly)
	for _, h := range hosts {
		if r := h.answer[h.key]; r.Err != nil || r.Index < applied {
			w.t.Fatalf("%s read %+v, want index %d", h.self.Name, r, applied)
		}
	}
}

func (w *world) report(h *machine) {
	w.made++
	h.say(fmt.Sprint("report ", w.made))
	w.run(3 * time.Millisecond)
}

func TestTrafficOf32Members(t *testing.T) { testTraffic(t, 32) }

func TestTrafficOf256Members(t *testing.T) {
	if testing.Short() {
		t.Skip("left out: -short")
	}
	testTraffic(t, MemberLimit)
}

func testTraffic(t *testing.T, members int) {
	w := largeWorld(t, members)
	if idle := w.measure("idle", func() { w.run(time.Second) }); idle.datagrams > 145*members || idle.datagramBytes > 185*idle.datagrams {
		t.Error("the heartbeats are too many or too large")
	}
	if reads := w.measure("one read each", func() { w.mustRead(w.hosts...) }); reads.messages > 15*members || reads.datagrams > 15*members {
		t.Error("reads involve the learners")
	}
	reports := w.measure("three reports each", func() {
		for _, h := range slices.Repeat(w.hosts, 3) {
			w.report(h)
		}
		w.runUntil(150*time.Millisecond, "all reports", func() bool { return len(w.acked) == w.made && w.allApplied() })
	})
	if reports.messages > w.made*(45+members/5) {
		t.Error("reports are not batched")
	}
	for i, h := range []*machine{w.hosts[members/2], w.hosts[1], w.leader()} {
		w.measure("losing "+[]string{"a learner", "a voter", "the leader"}[i], func() {
			h.powerOff()
			w.runUntil(2*time.Second, "the verdict", func() bool { l := w.leader(); return l != nil && l.node.det.Sees(h.id) == StateLost })
		})
		w.run(500 * time.Millisecond)
		w.mustRead(w.running()...)
		for _, observer := range w.running() {
			for _, m := range observer.node.View().Members {
				if off := w.host(m.ID).node == nil; off && m.State != StateLost || !off && m.State != Up {
					t.Fatalf("%s sees %s as %v", observer.self.Name, m.Name, m.State)
				}
			}
		}
	}
	if w.voters() != MaxVoters {
		t.Errorf("%d voters", w.voters())
	}
}

func TestBatchingDelaysOnlyReportsOfOthers(t *testing.T) {
	w := largeWorld(t, 12)
	w.fsync = time.Microsecond
	l, learner, other := w.leader(), w.hosts[10], w.hosts[11]
	current := func() bool { w.run(promptly); return learner.node.applied == l.node.applied }
	if w.report(other); !current() {
		t.Error("a single report is delayed")
	}
	for _, c := range []struct {
		what string
		do   func()
	}{
		{"an order", func() { w.report(l) }},
		{"its own report", func() { w.report(learner) }},
		{"its read", func() { w.mustRead(learner) }},
		{"data", func() { other.sayIn(true, "data") }},
		{"a membership command", func() { other.propose(Propose{Command: &Command{RevokeToken: &RevokeToken{ID: "all"}}}) }},
		{"an order behind more reports than raft keeps in flight", func() {
			for i := range 300 {
				other.say(fmt.Sprint("many ", i))
			}
			w.report(other)
			w.report(l)
		}},
	} {
		for range 2 * burstReports {
			w.report(other)
		}
		w.run(l.node.nextTick.Sub(w.now))
		for range 6 {
			w.report(other)
		}
		if current() {
			t.Fatalf("before %s: nothing is held", c.what)
		}
		if c.do(); !current() {
			t.Errorf("the learner waits for the tick after %s", c.what)
		}
	}
}

func TestLearnersBatchAdmissionsButNotNewKeys(t *testing.T) {
	w := largeWorld(t, 12)
	w.fsync = time.Microsecond
	l, learners := w.leader(), len(w.hosts)-MaxVoters
	const joins = 8
	joined := w.measure("admissions", func() {
		for i := range joins {
			l.propose(Propose{Command: &Command{Admit: &Admit{Now: w.now, Token: "all", Hash: make([]byte, 32), Peer: testPeer(20 + i)}}})
		}
		w.run(2 * time.Second)
	})
	if want := joins*MaxVoters + learners; joined.peerTables != want {
		t.Errorf("%d peer tables", joined.peerTables)
	}
	rekeyed := w.measure("a new key", func() {
		p := w.hosts[11].self.Clone()
		p.Cert[1]++
		l.propose(Propose{Command: &Command{Update: &Update{Peer: p}}})
		w.run(time.Millisecond)
	})
	if rekeyed.peerTables != len(w.hosts) {
		t.Errorf("only %d members revoke the old key immediately", rekeyed.peerTables)
	}
}

func TestStormWithLearners(t *testing.T) {
	for seed := range uint64(2) {
		if w := storm(t, seed, 11, 20*time.Second); len(w.acked) < 100 {
			t.Errorf("seed %d: only %d of %d proposals were acknowledged", seed, len(w.acked), w.made)
		}
	}
}
