package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// found starts the first member.
func (w *world) found() {
	first := peer(1, 0)
	data, err := core.FirstSnapshot("sim", "sim", first)
	if err != nil {
		w.violate("form", "%v", err)
		return
	}
	first.ID = 1
	h := w.newHost(first, nil)
	h.disk.stored = core.Stored{
		Snapshot: &raftpb.Snapshot{Data: data, Metadata: &raftpb.SnapshotMetadata{
			Index: new(uint64(1)), Term: new(uint64(1)), ConfState: &raftpb.ConfState{Voters: []uint64{1}},
		}},
		HardState: &raftpb.HardState{Term: new(uint64(1)), Vote: new(uint64(0)), Commit: new(uint64(1))},
	}
	h.start()
}

// form founds the cluster, lets the others join, and waits until all runs.
func (w *world) form() {
	w.found()
	for n := 2; n <= w.opts.Nodes && w.violation == nil; n++ {
		w.admit(n)
	}
	if w.opts.Witness && w.violation == nil {
		w.admit(w.opts.Nodes + 1)
	}
	if w.opts.Disks {
		w.after(0, w.rebootFenced)
		w.after(0, w.watchDuplicates)
	}
	if w.opts.Tickets {
		w.operateTicket()
		w.watchOutages()
	}
	if w.opts.Generate && w.violation == nil {
		w.file.blocks = w.drawBlocks(rand.New(rand.NewPCG(w.opts.Seed, 22)))
	}
	w.applyFile()
	w.settle(Settle)
	w.log("", "the cluster is formed")
}

// nodes are the hosts that run something: all but the witness.
func (w *world) nodes() []*host { return w.hosts[:min(len(w.hosts), w.opts.Nodes)] }

func peer(n, edition int) core.Peer {
	p := core.Peer{Name: fmt.Sprintf("n%d", n), Addresses: []string{"sim:1"}, Key: make([]byte, 32), Cert: make([]byte, 32)}
	copy(p.Key, []byte{byte(n), byte(edition), byte(n >> 8)})
	copy(p.Cert, p.Key)
	return p
}

func (w *world) newHost(p core.Peer, seed *core.Roster) *host {
	h := &host{w: w, name: p.Name, id: p.ID, self: p, seed: seed, notes: map[string]state.Fencing{}, ran: map[string]uint64{}, unstopped: map[string]uint64{}}
	h.sbd = make([]sbdDisk, w.opts.sbdDisks())
	h.skew = w.between(-time.Hour, time.Hour)
	if w.opts.Jobs && h.skew%6 != 0 {
		h.skew /= 2000
	}
	h.drift = w.rng.Int64N(401) - 200
	w.hosts = append(w.hosts, h)
	return h
}

// admit takes one more member in and waits until it votes, or the witness makes the
// number of votes odd.
func (w *world) admit(n int) {
	l := w.until(10*time.Second, "a leader", func() *host { return w.leader() })
	if l == nil {
		return
	}
	witness, votes := n > w.opts.Nodes, min(n, w.opts.voters())
	if witness {
		votes = w.opts.voters()/2*2 + 1
	}
	w.invite(l, peer(n, 0), witness, func(m core.Member) {
		h := w.newHost(m.Peer, l.daemon.node.Roster())
		h.witness, h.observer = witness, m.Observer
		h.start()
	})
	w.until(10*time.Second, "one more voter", func() *host {
		if l := w.leader(); l != nil && l.daemon.view.Voters() == votes && len(w.hosts) == n {
			return l
		}
		return nil
	})
}

// leader is the host that leads in the highest term.
func (w *world) leader() *host {
	var best *host
	for _, h := range w.hosts {
		if h.daemon != nil && h.daemon.view.Leading && (best == nil || h.daemon.view.Term > best.daemon.view.Term) {
			best = h
		}
	}
	return best
}

// until lets time pass until there is what find looks for.
func (w *world) until(limit time.Duration, what string, find func() *host) *host {
	for end := w.now.Add(limit); w.now.Before(end) && w.violation == nil; w.run(50 * time.Millisecond) {
		if h := find(); h != nil {
			return h
		}
	}
	w.violate("I6", "timed out waiting for %s after %v", what, limit)
	return nil
}

// settle waits until everything runs and nothing is in flight.
func (w *world) settle(limit time.Duration) {
	for end := w.now.Add(limit); w.violation == nil; w.run(250 * time.Millisecond) {
		missing := w.missing()
		if missing == "" {
			return
		}
		if !w.now.Before(end) {
			w.violate("I6", "the cluster has not recovered %v after the last fault: %s", limit, missing)
		}
	}
}

// missing returns the reason why the cluster is not healthy, or "".
func (w *world) missing() string {
	l := w.leader()
	if l == nil {
		return "there is no leader"
	}
	s := l.daemon.state
	for _, h := range w.hosts {
		switch n := s.Nodes[h.name]; {
		case h.gone != nil:
			return fmt.Sprintf("%s has stopped permanently: %v", h.name, h.gone)
		case h.daemon == nil:
			return h.name + " is down"
		case h.witness && h == l:
			return "the witness leads"
		case !h.witness && (n == nil || !h.daemon.joined()):
			return h.name + " has not joined"
		case h.daemon.view.Leader != l.id:
			return h.name + " is not replicating the leader's log"
		case l.daemon.view.Named(h.name).Rests:
			return "the vote of " + h.name + " is still suspended"
		}
	}
	if len(w.undoCommands()) > 0 {
		return "an operator's setting is still active"
	}
	if w.file.inForce != w.file.wanted {
		return "the configuration is not active yet"
	}
	for _, rsc := range append(slices.Clip(w.truth.single), clone) {
		wanted, runs := slices.Contains(single, rsc) || w.file.blocks.has(rsc), false
		for _, h := range w.hosts {
			runs = runs || h.up && h.agent.State(rsc) == fake.Started && w.writes(h)
		}
		switch {
		case wanted && !runs:
			return rsc + " runs nowhere"
		case runs && !wanted:
			return rsc + " is still running although it was deleted"
		}
	}
	if holders := lists.Filter(w.nodes(), (*host).holdsAddress); w.opts.addresses && (len(holders) != 1 || !s.Nodes[holders[0].name].MayRun(freeAddress)) {
		return freeAddress + " does not have exactly one holder, known to the log"
	}
	if w.awaitsTicket() {
		return ticketService + " runs nowhere, or lacks its ticket"
	}
	if w.replicated() && !slices.ContainsFunc(w.hosts, (*host).promoted) {
		return replica + " is promoted nowhere"
	}
	if store := w.apps.store; store.SessionCount()+store.Tree.SessionCount() > 0 {
		return "a terminated application still has a session"
	}
	if len(s.Pending)+len(s.Fencing) > 0 {
		return fmt.Sprintf("operations are still in progress: %v, fencing of %v", mapkeys.Sorted(s.Pending), mapkeys.Sorted(s.Fencing))
	}
	return ""
}

// client keeps writing changes to the log.
func (w *world) client() {
	nodes := w.nodes()
	h := nodes[w.rng.IntN(len(nodes))]
	if d := h.daemon; d != nil {
		target := nodes[w.rng.IntN(len(nodes))].name
		c := state.Command{By: "client", SetAttribute: &state.SetAttribute{Node: target, Name: "written", Value: fmt.Sprint(w.stats.Acked)}}
		d.run(func() {
			d.propose(c, 0, func(r reply) {
				if r.err == nil {
					w.stats.Acked++
				}
			})
		})
	}
	pause := 2 * time.Second
	if w.calm {
		pause = 10 * time.Second // nobody loses what was acknowledged
	}
	w.after(w.between(200*time.Millisecond, pause), w.client)
}
