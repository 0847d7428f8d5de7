package core

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// Recovery from a minority. The latest commits may exist only on the lost members, so
// recovery is never automatic. On an operator's command, the remaining member continues
// with the log that it has.
//
// The recovery is a single atomic write: a snapshot of the present state with this member
// as the only voter, in a new era. Before it nothing has happened, after it this member is
// a majority, and what the others may still say does not count (era.go). The entries after
// the snapshot stay: some of them may have been acknowledged.

// Errors of a recovery. Callers branch on them.
var (
	ErrMajority = errors.New("the cluster has quorum: no recovery is needed")
	ErrStillOn  = errors.New("the node may still be running: power it off first, and wait until its heartbeats stop")
	ErrNotNamed = errors.New("the node has not been confirmed off")
)

// Prospect describes the state that a recovery here would continue from, and what the other members may have had.
type Prospect struct {
	Disk                     // the end of the log here
	Committed, InTerm uint64 // the last entry of which this member knows that it was committed
	Voter             bool   // it has a vote; a learner may be far behind
	Majority          bool   // there is one, so that nothing has to be recovered
	Others            []Absent
}

// Absent is another member, as it was last heard.
type Absent struct {
	Name    string
	Voter   bool
	Witness bool
	Heard   time.Time // zero: never since this daemon started
	Applied uint64    // the last entry that it was known to have applied
	Disk              // what it was known to have; the zero value is nothing
}

// Prospect says what a recovery here would lead to.
func (n *Node) Prospect() Prospect {
	p := Prospect{Disk: n.disk(), Committed: n.applied, InTerm: n.appliedTerm, Majority: n.leads() || n.led}
	p.Voter, _ = inConf(n.conf, n.self.ID)
	for _, m := range n.roster.Members {
		if m.ID == n.self.ID {
			continue
		}
		a := Absent{Name: m.Name, Witness: m.Witness, Applied: n.disks[m.ID].Applied, Disk: n.disks[m.ID].Disk}
		a.Voter, _ = inConf(n.conf, m.ID)
		if w := n.det.find(m.ID); w != nil {
			a.Heard = w.heard
		}
		p.Others = append(p.Others, a)
	}
	return p
}

// checkAbsent requires that every other member is named as off and has been silent for the
// failure timeout. That includes learners, which may still run resources.
func (n *Node) checkAbsent(off []string) error {
	var errs []error
	for _, a := range n.Prospect().Others {
		silent := n.now.Sub(latest(a.Heard, n.det.observing))
		switch {
		case silent < n.cfg.slowTimeout() && a.Heard.IsZero():
			errs = append(errs, fmt.Errorf("%s: this node has been listening for heartbeats for only %v, which is too short to be sure: %w", a.Name, silent.Round(time.Millisecond), ErrStillOn))
		case silent < n.cfg.slowTimeout():
			errs = append(errs, fmt.Errorf("%s sent a heartbeat %v ago: %w", a.Name, silent.Round(time.Millisecond), ErrStillOn))
		case !slices.Contains(off, a.Name):
			errs = append(errs, fmt.Errorf("%s: %w", a.Name, ErrNotNamed))
		}
	}
	return errors.Join(errs...)
}

// recovery is the state of a requested recovery.
type recovery struct {
	then  Propose // the application's entry, proposed afterwards; Key 0: no recovery
	index uint64  // at which the application's snapshot was asked for
}

// recover begins when everything that was written before is on the disk.
func (n *Node) recover(in Recover) {
	err := n.checkAbsent(in.Off)
	switch {
	case n.leads() || n.led:
		err = ErrMajority
	case n.recovery.then.Key != 0:
		err = ErrBusy
	}
	if err != nil {
		n.emit(Resolved{Key: in.Key, Err: err})
		return
	}
	n.beginRecovery(Propose{Key: in.Key, Data: in.Data})
}

func (n *Node) beginRecovery(then Propose) {
	n.recovery = recovery{then: then}
	n.readmission.waiting = true // nothing else is written meanwhile
	n.goOnRecovering()
}

func (n *Node) goOnRecovering() {
	if r := &n.recovery; r.then.Key != 0 && r.index == 0 && len(n.writes) == 0 && !n.snap.busy && n.readmission.judged {
		r.index = n.applied
		n.emit(TakeSnapshot{Index: n.applied, Bulk: n.roster.format() >= bulkFormat})
	}
}

// recoverWith writes the snapshot that starts the new era.
func (n *Node) recoverWith(in SnapshotTaken) {
	roster, conf := n.roster.Clone(), &raftpb.ConfState{Voters: []uint64{uint64(n.self.ID)}}
	roster.Eras = append(roster.Eras, fmt.Sprintf("%d.%d", n.self.ID, n.now.UnixMilli())) // uses the time, because counters on a restored disk may repeat
	roster.Format, roster.VotersSince, roster.EraSince = max(roster.format(), n.format), n.applied, n.disk().Last
	roster.setConf(conf, n.applied)
	data, err := []byte(nil), in.Err
	if err == nil {
		data, err = encodeSnapshot(replicated{Roster: roster, Once: n.once.clone(), Term: n.appliedTerm, Bulk: in.Bulk}, in.Data, n.hasApp)
	}
	if err != nil {
		n.emit(Resolved{Key: n.recovery.then.Key, Err: err})
		n.recovery = recovery{}
		return
	}
	n.enqueue(&write{at: n.now, era: true, w: Write{Snapshot: &raftpb.Snapshot{
		Data: data, Metadata: &raftpb.SnapshotMetadata{Index: new(n.applied), Term: new(n.appliedTerm), ConfState: conf},
	}}})
}

// beginEra goes on from the snapshot that recoverWith wrote.
func (n *Node) beginEra(s *raftpb.Snapshot) error {
	tail, err := n.entriesBehind(s.GetMetadata().GetIndex())
	if err != nil {
		return err
	}
	hs, _, err := n.log.InitialState()
	if err != nil {
		return err
	}
	r, _, _, err := decodeSnapshot(s.GetData())
	if err != nil {
		return err
	}
	n.log = &store{MemoryStorage: raft.NewMemoryStorage(), confIndex: n.applied}
	if err := errors.Join(n.log.ApplySnapshot(s), n.log.Append(tail), n.log.SetHardState(hs)); err != nil {
		return err
	}
	n.roster, n.conf, n.rosterIndex = r.Roster, s.GetMetadata().GetConfState(), n.applied
	n.era, n.disks = lastEra(n.roster.Eras), map[ID]diskRecord{}
	n.snap, n.sending, n.receive = snapshotting{size: uint64(len(s.GetData())) + r.Bulk.Size}, nil, receiving{}
	n.right, n.takeoverRequest, n.proxy, n.confirmedOff = right{}, TakeoverRequest{}, proxy{}, nil
	if n.rn, err = raft.NewRawNode(n.raftConfig()); err != nil {
		return fmt.Errorf("raft: %w", err)
	}
	then := n.recovery.then
	n.recovery, n.readmission.refused = recovery{}, false
	n.endReadmission()
	n.softState()
	n.peersChanged()
	n.propose(then)
	return nil
}

func (n *Node) entriesBehind(index uint64) ([]*raftpb.Entry, error) {
	last, err := n.log.LastIndex()
	if err != nil || last == index {
		return nil, err
	}
	return n.log.Entries(index+1, last+1, 1<<62)
}
