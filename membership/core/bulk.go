package core

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// The large part of an application's state is kept in a bulk file beside the snapshot, which only names the file.
// A member that receives such a snapshot fetches the file from the sender, one chunk at a time.
//
// Invariant: neither raft nor the log sees a snapshot before its bulk file is complete and durable.
// To raft, fetching the file is only a delay of the message.

// bulkFormat is the first log format in which every member understands bulk files.
const bulkFormat = 10

// bulkWaits is how many times SnapshotWait a receiver may make no progress, because its disk may be busy.
const bulkWaits = 5

// Bulk identifies a bulk file. The zero value means that a snapshot has none.
type Bulk struct {
	Index uint64 // of the snapshot
	Size  uint64
	Sum   uint32 // CRC-32C
}

// BulkOf returns the bulk file that a snapshot names. An unreadable snapshot names none.
func BulkOf(s *raftpb.Snapshot) Bulk {
	r, _, _, _ := decodeSnapshot(s.GetData())
	return r.Bulk
}

// With returns the frame of a snapshot that has a bulk file.
func (f *Frame) With(b Bulk) *Frame {
	with := *f
	with.state.Bulk = b
	return &with
}

// BulkChunk is a position in a bulk file.
type BulkChunk struct {
	Bulk   Bulk
	Offset uint64
}

// The effects and inputs that transfer a bulk file.
type (
	// ReadBulk asks for a chunk that a peer needs. It is answered by BulkRead.
	ReadBulk struct {
		BulkChunk
		For  ID
		Size int
	}
	// BulkRead answers ReadBulk.
	BulkRead struct {
		BulkChunk
		For  ID
		Data []byte
		Err  error
	}
	// WriteBulk stores a received chunk. Offset 0 starts a new file. It is answered by BulkWritten.
	WriteBulk struct {
		BulkChunk
		Seq  uint64
		Data []byte
	}
	// BulkWritten answers WriteBulk. After the last chunk, the file has been verified and is durable.
	BulkWritten struct {
		Seq     uint64
		Corrupt bool // the checksum does not match
		Err     error
	}
	// DiscardBulk removes a partly received file.
	DiscardBulk struct{}
)

func (ReadBulk) effect()    {}
func (WriteBulk) effect()   {}
func (DiscardBulk) effect() {}
func (BulkRead) input()     {}
func (BulkWritten) input()  {}

func (c BulkChunk) encode(kind byte) []byte {
	b := []byte{kind}
	for _, v := range []uint64{c.Bulk.Index, c.Bulk.Size, uint64(c.Bulk.Sum), c.Offset} {
		b = binary.AppendUvarint(b, v)
	}
	return b
}

func (r *reader) bulkChunk() BulkChunk {
	return BulkChunk{Bulk{r.uvarint(), r.uvarint(), uint32(r.uvarint())}, r.uvarint()}
}

// fetching is a received snapshot that waits for its bulk file.
type fetching struct {
	BulkChunk // the next one
	snapshot  *raftpb.Message
	era       string
	writing   uint64    // Seq of the unanswered WriteBulk, or 0
	size      uint64    // of that chunk
	at, asked time.Time // of the last progress, and of the last request
}

// fetchBulk starts to fetch a file, or resumes if the snapshot was sent again.
func (n *Node) fetchBulk(m *raftpb.Message, b Bulk, era string) {
	if n.fetch == nil || n.fetch.Bulk != b {
		n.fetch = &fetching{BulkChunk: BulkChunk{Bulk: b}}
	}
	n.fetch.snapshot, n.fetch.era, n.fetch.at = m, era, n.now
	n.tellSender(msgBulkRequest)
}

func (n *Node) tellSender(kind byte) {
	n.fetch.asked = n.now
	n.emit(SendMessage{To: ID(n.fetch.snapshot.GetFrom()), Payload: n.fetch.encode(kind)})
}

func (n *Node) bulkArrived(body []byte) {
	r, f := reader{b: body}, n.fetch
	c := r.bulkChunk()
	if r.bad || f == nil || f.writing != 0 || c != f.BulkChunk || len(r.b) == 0 || c.Offset+uint64(len(r.b)) > c.Bulk.Size {
		return
	}
	n.lastSeq++
	f.writing, f.size = n.lastSeq, uint64(len(r.b))
	n.emit(WriteBulk{BulkChunk: c, Seq: f.writing, Data: r.b})
}

func (n *Node) bulkWritten(in BulkWritten) {
	switch f := n.fetch; {
	case f == nil || f.writing != in.Seq:
	case in.Corrupt:
		n.tellSender(msgBulkCorrupt)
		n.fetch = nil
	case in.Err != nil:
		n.fatal(fmt.Errorf("cannot store the leader's snapshot, so this node is stopping: %w; repair the disk, then start the daemon again", in.Err))
	default:
		f.Offset, f.writing, f.at = f.Offset+f.size, 0, n.now
		n.tellSender(msgBulkRequest)
		if f.Offset < f.Bulk.Size {
			return
		}
		if n.fetch = nil; n.acceptsSnapshot(ID(f.snapshot.GetFrom()), f.era) {
			_ = n.rn.Step(f.snapshot)
		}
	}
}

// tickFetch repeats the request, also during a slow write, so that the sender keeps waiting.
func (n *Node) tickFetch() {
	switch f := n.fetch; {
	case f == nil:
	case n.now.Sub(f.at) >= bulkWaits*n.cfg.SnapshotWait:
		n.fetch = nil
		n.emit(DiscardBulk{})
	case n.now.Sub(f.asked) >= n.cfg.SnapshotWait/4:
		n.tellSender(msgBulkRequest)
	}
}

// sendingBulk returns the unfinished transfer of a file to a peer, or nil.
func (n *Node) sendingBulk(to ID, b Bulk) *sending {
	i := slices.IndexFunc(n.sending, func(s *sending) bool { return s.to == to && s.bulk == b && s.stage != sendingLog })
	if i < 0 || b.Size == 0 {
		return nil
	}
	return n.sending[i]
}

// bulkRequested handles a message from the receiver. A request for the end of the file confirms the transfer.
func (n *Node) bulkRequested(from ID, kind byte, body []byte) {
	r := reader{b: body}
	c := r.bulkChunk()
	s := n.sendingBulk(from, c.Bulk)
	if r.bad || s == nil {
		return
	}
	s.stage, s.at = sendingFile, n.now
	switch {
	case kind == msgBulkCorrupt:
		n.replaceBulk(s)
	case c.Offset >= c.Bulk.Size:
		s.stage = sendingLog
		n.rn.ReportSnapshot(uint64(from), raft.SnapshotFinish)
	case !s.reading:
		s.reading = true
		n.emit(ReadBulk{BulkChunk: c, For: from, Size: int(min(uint64(n.cfg.SnapshotChunk), c.Bulk.Size-c.Offset))})
	}
}

func (n *Node) bulkRead(in BulkRead) {
	switch s := n.sendingBulk(in.For, in.Bulk); {
	case s == nil:
	case in.Err != nil:
		n.replaceBulk(s)
	default:
		s.reading = false
		n.emit(SendMessage{To: in.For, Payload: append(in.encode(msgBulk), in.Data...)})
	}
}

// replaceBulk takes a new snapshot because the file of the last one is damaged.
func (n *Node) replaceBulk(s *sending) {
	n.abortSending(s)
	n.log.wanted = true
	n.maybeSnapshot()
}

// tickCatchUp forgets a transfer when the peer has the entries after the snapshot, or has stopped taking them.
func (n *Node) tickCatchUp(s *sending) {
	if match := n.progress(s.to).Match; match > s.match {
		s.match, s.at = match, n.now
	}
	if n.caughtUp(s.to) || n.now.Sub(s.at) >= bulkWaits*n.cfg.SnapshotWait {
		n.dropSending(s.to)
	}
}
