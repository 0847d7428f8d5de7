package core

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// mutants are the rules for an even number of voters, each of them switched off. What the
// storm does not notice then is not tested.
type mutant struct {
	r0 bool // a bare commit index is not synced
	r1 bool // no member waits for readmission
	r2 bool // the right comes with the configuration, without a barrier
	r3 bool // a node that is being fenced is let in, and the confirmation counts all the same
	r4 bool // three seconds of silence count as confirmed
	r5 bool // the right outlives a reboot

	half  bool // a half goes on when one of the others is confirmed off, not all
	disks bool // nobody remembers what the disks of others held
	eras  bool // after a recovery nobody tells the new log from the old one
}

func TestMutants(t *testing.T) {
	if testing.Short() {
		t.Skip("left out: -short")
	}
	ofTwo := func(w *world) { w.pairStorm(40 * time.Second) }
	ofFour := func(w *world) { w.halfStorm(4, 60*time.Second) }
	for _, m := range []struct {
		rule string
		bent mutant
		play func(*world)
	}{
		{"R0 what takes effect is on disk", mutant{r0: true}, ofTwo},
		{"R1 a node that starts waits", mutant{r1: true}, ofTwo},
		{"R2 the right comes with a barrier", mutant{r2: true}, ofTwo},
		{"R3 no readmission during a fencing", mutant{r3: true}, ofTwo},
		{"R4 only a confirmed fencing counts", mutant{r4: true}, ofTwo},
		{"R5 a returning node has no right before the next barrier", mutant{r5: true}, ofTwo},
		{"R2 of four", mutant{r2: true}, ofFour},
		{"R4 of four", mutant{r4: true}, ofFour},
		{"R5 of four", mutant{r5: true}, ofFour},
		{"an era tells the new log from the old one", mutant{eras: true}, func(w *world) { w.recoveries(3) }},
		{"half rule: all others are confirmed off", mutant{half: true}, ofFour},
	} {
		t.Run(m.rule, func(t *testing.T) {
			seeds := uint64(400)
			if m.bent.half { // the other rules cover most of it: one storm of some hundred notices
				if !testenv.Soak() {
					t.Skip("left out: HOLDFAST_ACCEPTANCE=full runs it")
				}
				seeds = 3000
			}
			for seed := range seeds {
				if why := noticed(t, seed, m.bent, m.play); why != "" {
					t.Logf("seed %d notices: %s", seed, why)
					return
				}
			}
			t.Errorf("%d seeds notice nothing", seeds)
		})
	}
}

// violation is how a bent world ends, instead of the test.
type violation string

func noticed(t *testing.T, seed uint64, bent mutant, play func(*world)) (why string) {
	defer func() {
		if p := recover(); p != nil {
			v, ok := p.(violation)
			if !ok {
				panic(p)
			}
			why = string(v)
		}
	}()
	w := newWorld(t, seed)
	w.bent = bent
	play(w)
	return ""
}

// bend switches rules off in a node that is about to take a step.
func (h *machine) bend(in Input) (restore func()) {
	n, m := h.node, h.w.bent
	if m.disks {
		clear(n.disks)
	}
	if m.eras {
		n.era, n.roster.Eras, n.roster.EraSince = "", nil, 0
	}
	if m.r1 && n.readmission.judged {
		n.readmission.waiting = false
	}
	if otherEvenVoters := n.otherEvenVoters(); (m.r2 || m.r5 && h.held) && !n.hasTakeoverRight() && n.proxy.peer == 0 && len(otherEvenVoters) > 0 {
		n.right = right{index: max(n.applied, n.changing+1)}
		for _, id := range otherEvenVoters {
			if p := n.det.find(id); p != nil {
				n.right.peers = append(n.right.peers, life{p.id, p.boot, p.incarnation})
			}
		}
	}
	if m.half && n.proxy.peer == 0 && len(n.confirmedOff) > 0 {
		n.proxy = proxy{peer: n.confirmedOff[0].id, since: n.now}
	}
	h.held = h.held || n.hasTakeoverRight()
	if msg, ok := in.(Message); ok && m.r3 && len(msg.Payload) > 0 && msg.Payload[0] == msgReadmitRequest {
		request, right := n.takeoverRequest, n.right
		n.takeoverRequest = TakeoverRequest{}
		return func() { n.takeoverRequest, n.right = request, right }
	}
	return func() {}
}

// cutInHalves cuts four nodes in two halves for long, while both reach the fence device,
// and a fenced node is back soon.
func (w *world) cutInHalves() {
	w.stagger, w.power.back = time.Second, time.Second
	w.found(4)
	w.run(5 * time.Second)
	for at := time.Duration(0); at < 30*time.Second; at += 20 * time.Millisecond {
		w.after(at, w.client)
	}
	for _, a := range w.hosts {
		for _, b := range w.hosts {
			if (a.id <= 2) != (b.id <= 2) {
				pair := [2]ID{a.id, b.id}
				w.cut[pair] = true
				w.after(20*time.Second, func() { delete(w.cut, pair) })
			}
		}
	}
	w.run(40 * time.Second)
	w.settle()
}

// With all the rules that is no danger.
func TestCutInHalves(t *testing.T) {
	for seed := range uint64(10) {
		newWorld(t, seed).cutInHalves()
	}
}
