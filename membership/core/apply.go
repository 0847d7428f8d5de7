package core

import (
	"fmt"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// applyEntry carries out one committed entry whose commit index is on disk.
func (n *Node) applyEntry(e *raftpb.Entry) error {
	if e.GetIndex() <= n.applied {
		return nil
	}
	n.applied = e.GetIndex()
	newTerm := e.GetTerm() > n.appliedTerm
	n.appliedTerm = e.GetTerm()
	n.snap.count(e)
	var err error
	switch {
	case e.GetType() != raftpb.EntryNormal:
		err = n.applyConf(e)
	case len(e.GetData()) > 0:
		err = n.applyProposal(e)
	}
	n.laneApplied(e)
	if newTerm {
		n.failOlderTerms()
		for _, r := range n.reads {
			n.tryRead(r)
		}
	}
	n.serveReads()
	return err
}

func (n *Node) applyProposal(e *raftpb.Entry) error {
	env, err := decodeEnvelope(e.GetData())
	if err != nil {
		return fmt.Errorf("log index %d: %w; this node may run an older version than the leader", e.GetIndex(), err)
	}
	switch env.kind {
	case kindBarrier:
		n.applyBarrier(e.GetIndex(), env.data)
		return nil
	case kindFormat:
		if err := n.applyFormat(env.data); err != nil {
			return fmt.Errorf("log index %d: %w", e.GetIndex(), err)
		}
		return nil
	}
	m := n.roster.Member(env.proposer)
	if m == nil || !n.once.first(env) {
		return nil
	}
	if !m.Worked && env.kind != kindData && n.roster.format() >= WitnessFormat {
		m.Worked = true
		n.watchPeers()
	}
	key := uint64(0)
	if env.proposer == n.self.ID && env.incarnation == n.inc && n.forgetProposal(env.seq) {
		key = env.seq
	}
	switch env.kind {
	case kindApp, kindData:
		if env.kind == kindApp && n.sizer != nil {
			n.snap.bytes += uint64(max(n.sizer.Size(env.data)-len(env.data), 0))
		}
		n.hasApp = true
		n.emit(Apply{Entry: Entry{Index: e.GetIndex(), Term: e.GetTerm(), Data: env.data, Lane: env.kind == kindData, Era: len(n.roster.Eras), Format: n.roster.format()}, Key: key})
	case kindCommand:
		n.applyCommand(e, env, key)
	default:
		return fmt.Errorf("log index %d: entry of unknown kind %d; install the newer version on this node", e.GetIndex(), env.kind)
	}
	return nil
}

func (n *Node) applyCommand(e *raftpb.Entry, env envelope, key uint64) {
	c, err := decodeCommand(env.data)
	var value any
	if err == nil {
		value, err = n.roster.apply(c, e.GetIndex())
	}
	if err == nil && (c.Admit != nil || c.Remove != nil || c.Update != nil || c.SetAddresses != nil) {
		n.rosterIndex = e.GetIndex()
		if c.Admit != nil && key == 0 { // the new member calls the one that admitted it first
			n.peerAdmitted()
		} else {
			n.peersChanged()
		}
	}
	if key != 0 {
		n.emit(Resolved{Key: key, Index: e.GetIndex(), Term: e.GetTerm(), Value: value, Err: err})
	}
}

// applyConf carries out a change of the raft configuration.
func (n *Node) applyConf(e *raftpb.Entry) error {
	if e.GetIndex() <= n.roster.EraSince {
		return nil // it would give a vote back to a lost member
	}
	var cc raftpb.ConfChangeI
	var err error
	switch e.GetType() {
	case raftpb.EntryConfChange:
		v1 := &raftpb.ConfChange{}
		err, cc = proto.Unmarshal(e.GetData(), v1), v1
	default:
		v2 := &raftpb.ConfChangeV2{}
		err, cc = proto.Unmarshal(e.GetData(), v2), v2
	}
	if err != nil {
		return fmt.Errorf("log index %d: configuration change: %w", e.GetIndex(), err)
	}
	before := n.conf.GetVoters()
	n.conf = n.rn.ApplyConfChange(cc)
	if !slices.Equal(before, n.conf.GetVoters()) {
		n.roster.VotersSince = e.GetIndex()
	}
	n.log.confIndex, n.rosterIndex = e.GetIndex(), e.GetIndex()
	n.confAt = time.Time{} // the next change may follow at once
	gone := n.roster.setConf(n.conf, e.GetIndex())
	for _, m := range gone {
		n.once.forget(m.ID)
		delete(n.feeds.to, m.ID)
		n.notify([]Event{{Kind: Removed, Peer: m.ID}})
		if m.ID == n.self.ID && len(n.conf.GetVoters()) == 1 {
			n.outSince, n.outAt = n.now, n.now // see awaitRemovalNotice
			continue
		}
		if m.ID == n.self.ID {
			return fmt.Errorf("member %d (%s): %w", m.ID, m.Name, ErrRemoved)
		}
		n.sendRemovalNotice(m.Peer)
	}
	if len(gone) == 0 && slices.Equal(before, n.conf.GetVoters()) {
		n.watchPeers()
	} else {
		n.peersChanged()
	}
	n.finishTakeover()
	return nil
}
