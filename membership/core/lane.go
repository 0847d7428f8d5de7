package core

import (
	"errors"
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// The data lane carries what applications store. Its entries share the log with the cluster's
// commands, and so its safety. But they must never hold a command up, so the leader lets only
// a little of them be under way.

// LaneFormat is the log's format from which on it may hold entries of the data lane.
const LaneFormat = 9

// ErrLaneClosed refuses data while a member could not apply it.
var ErrLaneClosed = errors.New("not every node runs a version that supports the key-value store: upgrade the others, or remove nodes that are permanently offline")

const (
	laneWindow    = 1 << 20 // bytes of data that a leader has taken and not applied, beyond which it puts more off
	laneEntryCost = 128     // bytes that an entry takes in memory beside its data
)

// lane is what one member knows of the data that is under way.
type lane struct {
	open    int               // on the leader: bytes taken in this term and not applied
	putOff  []*raftpb.Message // on the leader: proposals that wait, one for each member
	awaited uint64            // on the leader: the index of the last command of this term

	lastCommand uint64            // no entry behind this one is anything but data
	written     *raftpb.HardState // the last one handed to the disk
	unwritten   *raftpb.HardState // a later one, which only commits data
}

func isData(e *raftpb.Entry) bool {
	return e.GetType() == raftpb.EntryNormal && len(e.GetData()) > 0 && entryKind(e.GetData()[0]) == kindData
}

// stepProposal hands a proposal to raft. A leader defers data while its window is full or a command is in progress.
//
// Invariant: a command waits behind less than laneWindow and one entry of data.
func (n *Node) stepProposal(m *raftpb.Message) error {
	if !n.leads() || !slices.ContainsFunc(m.GetEntries(), isData) {
		return n.rn.Step(m)
	}
	if n.laneFull() || n.lane.awaited > n.applied {
		// A member has one batch under way. Another one is the same again, or replaces one that it gave up.
		if i := slices.IndexFunc(n.lane.putOff, func(o *raftpb.Message) bool { return o.GetFrom() == m.GetFrom() }); i >= 0 {
			n.lane.putOff[i] = m
		} else {
			n.lane.putOff = append(n.lane.putOff, m)
		}
		return nil
	}
	return n.admitData(m)
}

func (n *Node) admitData(m *raftpb.Message) error {
	if err := n.rn.Step(m); err != nil {
		return err
	}
	for _, e := range m.GetEntries() {
		n.lane.open += len(e.GetData())
		n.throttle.charge(n.now, len(e.GetData()))
	}
	return nil
}

// laneApplied admits deferred data. Every applied command does so, so a stream of commands cannot starve the lane.
func (n *Node) laneApplied(e *raftpb.Entry) {
	if !n.leads() || e.GetTerm() != n.term {
		return
	}
	if isData(e) {
		n.lane.open -= len(e.GetData())
	}
	if !isData(e) || n.lane.awaited <= n.applied {
		n.resumeLane()
	}
}

func (n *Node) laneFull() bool { return n.lane.open >= laneWindow || n.throttle.exhausted() }

// resumeLane proposes waiting data while there is room.
func (n *Node) resumeLane() {
	for len(n.lane.putOff) > 0 && !n.laneFull() {
		m := n.lane.putOff[0]
		n.lane.putOff = n.lane.putOff[1:]
		_ = n.admitData(m) // dropped: its member sends it again
	}
}

// spareCommit keeps a write off the disk that would only say that data is committed. That halves
// the fsyncs of an application's write. The entries themselves are on a majority's disks, and a
// member that crashes learns again that they are committed.
//
// Invariant (R0): an entry other than data takes effect only after a commit index that covers it is
// on disk. A snapshot is written only behind one that covers it.
func (n *Node) spareCommit(w *write) {
	l := &n.lane
	for _, e := range w.w.Entries {
		if !isData(e) {
			l.lastCommand = max(l.lastCommand, e.GetIndex())
			if n.leads() && e.GetTerm() == n.term {
				l.awaited = e.GetIndex()
			}
		}
	}
	hs, bare := w.w.HardState, w.w.Snapshot == nil && len(w.w.Entries) == 0
	switch {
	case hs == nil && (bare || l.unwritten == nil):
	case hs == nil && w.w.Snapshot != nil:
		hs, l.written, l.unwritten = l.unwritten, l.unwritten, nil
		n.enqueueAsIs(&write{at: n.now, w: Write{HardState: hs}})
	case hs == nil:
		w.w.HardState, l.written, l.unwritten = l.unwritten, l.unwritten, nil
	case bare && l.written != nil && hs.GetTerm() == l.written.GetTerm() && hs.GetVote() == l.written.GetVote() && l.lastCommand <= l.written.GetCommit():
		w.w.HardState, l.unwritten = nil, hs
	default:
		l.written, l.unwritten = hs, nil
	}
}
