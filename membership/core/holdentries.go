package core

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// In a large cluster most members are learners, and neither commits nor reads wait for them. So the leader
// holds an entry back until it is committed and sends it together with the commit index.
// That costs one message, disk write and response instead of two, and the entry is applied
// no later.
//
// A report is an application command that a member other than the leader has proposed. When all members
// report at once, sending each report to each learner takes a quadratic number of messages. So during
// a burst, learners get the reports of other members in one batch per tick.
//
// Invariant: batching delays nothing else. The leader's orders, membership changes, the data lane, and
// whatever a learner's own proposals and reads wait for are sent as soon as they are committed.

const (
	burstReports = 16        // reports that are sent immediately; each tick without reports restores one
	batchEntries = 64        // held entries count against raft's flow control, so a batch stays far below its limits
	batchBytes   = 256 << 10 // likewise
)

// feeds is what the leader has sent to its learners, and what it holds back.
type feeds struct {
	to      map[ID]*feed
	pending []uint64 // uncommitted entries that must not wait for a batch
	urgent  uint64   // the last such entry that is committed
	busy    bool     // a report was appended since the last tick
	reports int      // how much of burstReports is used up
}

// feed is the traffic to one learner.
type feed struct {
	held         *raftpb.Message
	last, commit uint64 // of the log, as sent so far
	awaited      uint64 // the last entry that its own proposals and reads wait for
	beatAt       uint64 // the tick of its last raft heartbeat
}

func (fs *feeds) of(id ID) *feed {
	if fs.to[id] == nil {
		fs.to[id] = &feed{}
	}
	return fs.to[id]
}

// classifyEntries notes which of the leader's new entries may be batched, and which of the others are now due.
func (n *Node) classifyEntries(entries []*raftpb.Entry) {
	if !n.leads() {
		n.feeds.pending = nil
		return
	}
	for _, e := range entries {
		switch env, err := decodeEnvelope(e.GetData()); {
		case e.GetType() != raftpb.EntryNormal || err != nil || env.kind != kindApp || env.proposer == n.self.ID:
			n.feeds.pending = append(n.feeds.pending, e.GetIndex())
		case n.feeds.reports < burstReports:
			n.feeds.reports, n.feeds.busy = n.feeds.reports+1, true
			n.feeds.pending = append(n.feeds.pending, e.GetIndex())
		default:
			n.feeds.of(env.proposer).awaited, n.feeds.busy = e.GetIndex(), true
		}
	}
	for fs, commit := &n.feeds, n.rn.BasicStatus().HardState.GetCommit(); len(fs.pending) > 0 && fs.pending[0] <= commit; {
		fs.urgent, fs.pending = fs.pending[0], fs.pending[1:]
	}
}

// postOrHold sends m, or holds it until raft's next message to that member or the next tick.
// What it sends is always a message that raft could have produced itself.
func (n *Node) postOrHold(m *raftpb.Message) {
	to := ID(m.GetTo())
	switch {
	case !Large(len(n.det.peers)) || isVoter(n.conf, to):
		if f := n.feeds.to[to]; f != nil { // it may just have been promoted
			n.flush(f)
		}
	case m.GetType() == raftpb.MsgApp:
		f := n.feeds.of(to)
		if f.add(m); !f.mayHold(n.feeds.urgent) {
			n.flush(f)
		}
		return
	case m.GetType() == raftpb.MsgReadIndexResp:
		f := n.feeds.of(to)
		if f.awaited = max(f.awaited, m.GetIndex()); f.commit < m.GetIndex() {
			n.flush(f)
		}
	}
	n.post(m)
}

// add merges m into the held message, or replaces that if raft has started over from an earlier entry.
func (f *feed) add(m *raftpb.Message) {
	if h := f.held; h != nil && m.GetTerm() == h.GetTerm() && m.GetIndex() == lastIndex(h) {
		h.Entries, h.Commit = append(h.Entries, m.GetEntries()...), m.Commit
		return
	}
	m.Entries = slices.Clip(m.Entries) // they share memory with raft's log
	f.held = m
}

func (f *feed) mayHold(urgent uint64) bool {
	h, size := f.held, 0
	for _, e := range h.GetEntries() {
		size += len(e.GetData())
	}
	switch {
	case len(h.GetEntries()) >= batchEntries, size >= batchBytes && h.GetCommit() > f.commit:
		return false
	case h.GetIndex() != f.last, len(h.GetEntries()) == 0 && h.GetCommit() <= f.commit:
		return false // raft is probing the learner's log, and waits for the response
	case h.GetCommit() <= f.commit:
		return true // the learner could not apply any of it
	}
	return f.commit >= max(urgent, f.awaited)
}

func lastIndex(m *raftpb.Message) uint64 { return m.GetIndex() + uint64(len(m.GetEntries())) }

func (n *Node) flush(f *feed) {
	if h := f.held; h != nil {
		f.held, f.last, f.commit = nil, lastIndex(h), min(h.GetCommit(), lastIndex(h))
		n.post(h)
	}
}

// release sends all held messages. It is called once per tick.
func (n *Node) release() {
	if !n.feeds.busy {
		n.feeds.reports = max(n.feeds.reports-1, 0)
	}
	n.feeds.busy = false
	for _, m := range n.roster.Members { // in order
		if f := n.feeds.to[m.ID]; f != nil {
			n.flush(f)
		}
	}
	if !n.leads() {
		clear(n.feeds.to)
	}
}

// unreachable handles the loss of messages to a member. Raft then probes its log, which must not be delayed.
func (n *Node) unreachable(id ID) {
	n.rn.ReportUnreachable(uint64(id))
	if f := n.feeds.to[id]; f != nil {
		n.flush(f)
		f.last = 0
	}
}

// skipsHeartbeat reports whether a raft heartbeat can be skipped. Learners have no election timer,
// and in a large cluster their heartbeats are most of the leader's traffic. A learner gets
// every fifth one, or every tenth in a large cluster while it is caught up, and all while it is being promoted.
//
// Raft also sends a heartbeat for each read, but counts only the responses of voters. In a large cluster,
// learners get none of these. If one is promoted during a read, raft asks it again at the next tick.
func (n *Node) skipsHeartbeat(m *raftpb.Message) bool {
	to := ID(m.GetTo())
	if m.GetType() != raftpb.MsgHeartbeat || to == n.promotion.id || isVoter(n.conf, to) {
		return false
	}
	every, turn := uint64(5), n.ticks+m.GetTo()
	if !Large(len(n.det.peers)) {
		return len(m.GetContext()) == 0 && turn%every != 0
	}
	f := n.feeds.of(to)
	if p := n.det.find(to); p != nil && p.state == Up && p.applied < f.awaited {
		every = 1 // a heartbeat makes raft repeat what was lost
	} else if m.GetCommit() >= n.applied {
		every = 10
	}
	if turn%every != 0 || f.beatAt == n.ticks {
		return true
	}
	f.beatAt, m.Context = n.ticks, nil
	return false
}
