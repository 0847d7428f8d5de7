package core

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// maxSnapshot bounds what a peer can make us hold while it sends a snapshot.
const maxSnapshot = 512 << 20

// snapshotting is the state of taking our own snapshots.
type snapshotting struct {
	entries    uint64 // applied since the last snapshot or attempt, without those of the data lane
	bytes      uint64 // applied since then
	size       uint64 // of the last snapshot
	held       uint64 // bytes applied and not yet trimmed from the log
	trimTo     uint64 // index of a snapshot whose entries are still to be trimmed, or 0
	busy       bool
	frame      *Frame
	rereadable bool // the one that is being written
}

func (s *snapshotting) count(e *raftpb.Entry) {
	size := uint64(len(e.GetData()))
	if isData(e) {
		size += laneEntryCost
	} else {
		s.entries++
	}
	s.bytes, s.held = s.bytes+size, s.held+size
}

// Frame is all of a snapshot but the application's part. It does not change, so a large
// snapshot can be put together outside of Step.
type Frame struct {
	index uint64
	conf  *raftpb.ConfState
	state replicated
	app   bool
}

// Around returns the snapshot with the part that the application appends.
func (f *Frame) Around(app func(head []byte) ([]byte, error)) (*raftpb.Snapshot, error) {
	data, err := encodeSnapshot(f.state, nil, f.app)
	if err == nil {
		data, err = app(data)
	}
	return &raftpb.Snapshot{Data: data, Metadata: &raftpb.SnapshotMetadata{Index: new(f.index), Term: new(f.state.Term), ConfState: f.conf}}, err
}

// store is raft's in-memory log. It gives out a snapshot only if that knows
// the present configuration: a member that is not in a snapshot refuses it.
type store struct {
	*raft.MemoryStorage
	data      []byte // of the snapshot; MemoryStorage would copy it at each use, which takes long for a large store
	confIndex uint64 // where the present configuration took effect
	wanted    bool   // a newer snapshot is needed

	// A snapshot as large as the applications' store stays on the disk, and is read for each peer that needs it.
	onDisk  bool
	missing *ReadSnapshot // raft has asked for it
	reading bool
}

// Snapshot implements raft.Storage.
func (s *store) Snapshot() (*raftpb.Snapshot, error) {
	snap, err := s.MemoryStorage.Snapshot()
	if err != nil {
		return nil, err
	}
	if snap.GetMetadata().GetIndex() < s.confIndex {
		s.wanted = true
		return nil, raft.ErrSnapshotTemporarilyUnavailable
	}
	if s.onDisk && s.data == nil {
		s.missing = &ReadSnapshot{snap.GetMetadata().GetIndex(), snap.GetMetadata().GetTerm()}
		return nil, raft.ErrSnapshotTemporarilyUnavailable
	}
	if snap.Data = s.data; s.onDisk {
		s.data = nil
	}
	return snap, nil
}

// ApplySnapshot replaces the log by a snapshot.
func (s *store) ApplySnapshot(snap *raftpb.Snapshot) error {
	err := s.MemoryStorage.ApplySnapshot(&raftpb.Snapshot{Metadata: snap.GetMetadata()})
	if err == nil {
		s.data, s.onDisk, s.missing = snap.GetData(), false, nil
	}
	return err
}

// maybeSnapshot asks the application for a snapshot when enough was applied since the last one.
func (n *Node) maybeSnapshot() {
	s := &n.snap
	due := s.entries >= n.cfg.SnapshotEntries || s.bytes >= n.snapshotInterval() || n.log.wanted
	if s.busy || !due || n.applied == 0 || n.recovery.then.Key != 0 || n.logPinned() {
		return
	}
	n.log.wanted = false
	state := replicated{Roster: n.roster.Clone(), Once: n.once.clone(), Term: n.appliedTerm}
	*s = snapshotting{size: s.size, held: s.held, busy: true, frame: &Frame{index: n.applied, conf: n.conf, state: state, app: n.hasApp}}
	n.emit(TakeSnapshot{Index: n.applied, Frame: s.frame, Bulk: n.roster.format() >= bulkFormat})
}

func (o *once) clone() once {
	c := once{Proposers: slices.Clone(o.Proposers)}
	for i := range c.Proposers {
		c.Proposers[i].Done = slices.Clone(c.Proposers[i].Done)
	}
	return c
}

// snapshotTaken writes the snapshot to disk. If the application could not
// make one, the log just stays longer and we ask again later.
func (n *Node) snapshotTaken(in SnapshotTaken) {
	if n.recovery.index != 0 && in.Index == n.recovery.index {
		n.recoverWith(in)
		return
	}
	s := &n.snap
	if !s.busy || in.Index != s.frame.index {
		return
	}
	if in.Err != nil || n.installing() {
		s.busy = false
		return
	}
	snap, err := in.Whole, error(nil)
	if snap == nil {
		snap, err = s.frame.With(in.Bulk).Around(func(head []byte) ([]byte, error) { return append(head, in.Data...), nil })
	}
	if err != nil {
		n.fatal(err)
		return
	}
	s.size, s.rereadable = uint64(len(snap.GetData()))+in.Bulk.Size, in.Rereadable
	n.enqueue(&write{at: n.now, own: true, w: Write{Snapshot: snap}})
}

// snapshotRead keeps a snapshot until raft asks again. One that can not be read is replaced by a later one.
func (n *Node) snapshotRead(in SnapshotRead) {
	l := n.log
	if l.reading = false; l.missing == nil || l.missing.Index != in.Index {
		return
	}
	l.data, l.missing, l.wanted = in.Data, nil, l.wanted || in.Err != nil && n.applied > in.Index
}

// installing says whether a snapshot from the leader is on its way to disk. It
// is newer than any of our own, and one of those written behind it would lead
// back to a log that is no longer there.
func (n *Node) installing() bool {
	return slices.ContainsFunc(n.writes, func(w *write) bool { return w.w.Install })
}

// compact shortens the in-memory log behind our own snapshot, once that is on disk.
func (n *Node) compact(s *raftpb.Snapshot) error {
	n.snap.busy, n.log.wanted = false, false // raft asks again if this snapshot is too old
	m := s.GetMetadata()
	if _, err := n.log.CreateSnapshot(m.GetIndex(), m.GetConfState(), nil); errors.Is(err, raft.ErrSnapOutOfDate) {
		// A snapshot at the same index has replaced the last one on disk, and may name another bulk file.
		if last, err := n.log.MemoryStorage.Snapshot(); err != nil || last.GetMetadata().GetIndex() > m.GetIndex() {
			return err
		}
	} else if err != nil {
		return err
	}
	if n.log.data, n.log.onDisk, n.log.missing = s.GetData(), n.snap.rereadable, nil; n.log.onDisk {
		n.log.data = nil
	}
	n.snap.trimTo = m.GetIndex()
	return n.trimLog()
}

// trimLog drops the entries that the last snapshot covers, unless a peer still needs them.
func (n *Node) trimLog() error {
	index := n.snap.trimTo
	if index == 0 || n.logPinned() {
		return nil
	}
	n.snap.trimTo, n.snap.held = 0, n.snap.bytes
	for _, s := range slices.Clone(n.sending) {
		if s.bulk.Size > 0 && s.bulk.Index < index {
			n.abortSending(s)
		}
	}
	first, err := n.log.FirstIndex()
	if err != nil || index < first {
		return err
	}
	entries, err := n.log.Entries(first, index+1, ^uint64(0))
	if err != nil {
		return err
	}
	if drop := len(entries) - n.kept(entries); drop > 0 {
		return n.log.Compact(entries[drop-1].GetIndex())
	}
	return nil
}

// kept is how many of the applied entries stay in memory, the newest ones. A configuration of
// thousands of resources takes a megabyte each time that it is changed, so their number alone
// bounds nothing.
func (n *Node) kept(entries []*raftpb.Entry) int {
	count, bytes := 0, uint64(0)
	for _, e := range slices.Backward(entries) {
		bytes += uint64(len(e.GetData()))
		if bytes > n.cfg.KeepBytes || uint64(count) >= n.cfg.KeepEntries {
			break
		}
		count++
	}
	return count
}

// sending is a snapshot on its way to one peer, one unanswered piece at a time.
type sending struct {
	to     ID
	id     uint64
	data   []byte
	offset int
	size   int       // of the unanswered piece
	at     time.Time // when that was first sent
	tried  time.Time // and last

	bulk    Bulk
	stage   sendingStage
	reading bool   // a ReadBulk is unanswered
	match   uint64 // the peer's last entry, in stage sendingLog
}

// sendingStage is the progress of a transfer. A snapshot without a bulk file has only the first stage.
type sendingStage int

const (
	sendingSnapshot sendingStage = iota
	awaitingRequest
	sendingFile
	sendingLog
)

func (n *Node) sendSnapshot(m *raftpb.Message) {
	data, err := proto.Marshal(m)
	if err != nil || len(data) > maxSnapshot {
		n.rn.ReportSnapshot(m.GetTo(), raft.SnapshotFailure)
		return
	}
	n.dropSending(ID(m.GetTo()))
	n.lastSeq++
	s := &sending{to: ID(m.GetTo()), id: n.lastSeq, data: data, at: n.now, bulk: BulkOf(m.GetSnapshot())}
	n.sending = append(n.sending, s)
	n.sendChunk(s)
}

func (n *Node) dropSending(to ID) {
	n.sending = slices.DeleteFunc(n.sending, func(s *sending) bool { return s.to == to })
}

func (n *Node) abortSending(s *sending) {
	n.dropSending(s.to)
	n.rn.ReportSnapshot(uint64(s.to), raft.SnapshotFailure)
}

func (n *Node) sendChunk(s *sending) {
	s.size, s.tried = min(n.cfg.SnapshotChunk, len(s.data)-s.offset), n.now
	b := []byte{msgChunk}
	for _, v := range []uint64{s.id, uint64(len(s.data)), uint64(s.offset)} {
		b = binary.AppendUvarint(b, v)
	}
	n.emit(SendMessage{To: s.to, Payload: append(b, s.data[s.offset:s.offset+s.size]...)})
}

// receiving is a snapshot that arrives in pieces.
type receiving struct {
	from ID
	id   uint64
	data []byte
}

func (n *Node) chunk(from ID, body []byte) {
	r := reader{b: body}
	id, total, offset := r.uvarint(), r.uvarint(), r.uvarint()
	if r.bad || total > maxSnapshot || offset+uint64(len(r.b)) > total || len(r.b) == 0 {
		return
	}
	in := &n.receive
	if in.from != from || in.id != id {
		if offset != 0 {
			return
		}
		*in = receiving{from: from, id: id}
	}
	if offset == uint64(len(in.data)) {
		in.data = append(in.data, r.b...)
	}
	have := uint64(len(in.data))
	ack := binary.AppendUvarint([]byte{msgChunkAck}, id)
	n.emit(SendMessage{To: from, Payload: binary.AppendUvarint(ack, have)})
	if have == total && offset+uint64(len(r.b)) == total {
		data := in.data
		in.data = nil
		n.arrived(from, data)
	}
}

// arrived steps a complete snapshot. It is looked into first: raft would
// accept anything.
func (n *Node) arrived(from ID, data []byte) {
	m := &raftpb.Message{}
	if err := proto.Unmarshal(data, m); err != nil || m.GetType() != raftpb.MsgSnap || m.GetFrom() != uint64(from) || m.GetTo() != uint64(n.self.ID) {
		return
	}
	r, _, _, err := decodeSnapshot(m.GetSnapshot().GetData())
	if err != nil {
		if errors.Is(err, ErrSnapshotNewer) {
			n.fatal(err)
		}
		return
	}
	switch era := lastEra(r.Roster.Eras); {
	case !n.acceptsSnapshot(from, era):
	case r.Bulk.Size > 0:
		n.fetchBulk(m, r.Bulk, era)
	default:
		_ = n.rn.Step(m)
	}
}

func (n *Node) acceptsSnapshot(from ID, era string) bool {
	return !n.readmission.waiting && !n.answersFor(from) && (era == n.era || n.applied == 0)
}

func (n *Node) chunkAck(from ID, body []byte) {
	r := reader{b: body}
	id, have := r.uvarint(), r.uvarint()
	i := slices.IndexFunc(n.sending, func(s *sending) bool { return s.to == from && s.id == id && s.stage == sendingSnapshot })
	if r.bad || i < 0 {
		return
	}
	s := n.sending[i]
	if have != uint64(s.offset+s.size) {
		return
	}
	s.offset, s.at = s.offset+s.size, n.now
	switch {
	case s.offset < len(s.data):
		n.sendChunk(s)
	case s.bulk.Size > 0:
		s.stage = awaitingRequest
	default:
		n.dropSending(from)
		n.rn.ReportSnapshot(uint64(from), raft.SnapshotFinish)
	}
}

// tickSnapshots repeats unanswered pieces and gives up on peers that are away.
func (n *Node) tickSnapshots() {
	if err := n.trimLog(); err != nil {
		n.fatal(err)
		return
	}
	n.maybeSnapshot()
	if l := n.log; l.missing != nil && !l.reading {
		l.reading = true
		n.emit(*l.missing)
	}
	for _, s := range slices.Clone(n.sending) {
		switch {
		case s.bulk.Size > 0 && !n.leads():
			n.dropSending(s.to)
		case s.stage == sendingLog:
			n.tickCatchUp(s)
		case n.now.Sub(s.at) >= n.cfg.SnapshotWait || n.roster.Member(s.to) == nil:
			n.abortSending(s)
		case s.stage == sendingSnapshot && n.now.Sub(s.tried) >= n.cfg.SnapshotWait/4:
			n.sendChunk(s)
		}
	}
}
