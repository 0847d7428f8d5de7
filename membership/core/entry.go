package core

import (
	"encoding/binary"
	"errors"
)

// Entry is one committed application entry.
type Entry struct {
	Index, Term uint64
	Data        []byte
	Lane        bool   // it is of the data lane, see lane.go
	Era         int    // the number of recoveries before it, each of which may have lost acknowledged entries
	Format      uint64 // the log format at this entry, which is the same on all members
}

// entryKind is the first byte of every log entry that we propose.
type entryKind byte

const (
	kindApp     entryKind = 1 // data of the application
	kindCommand entryKind = 2 // a membership command, see Command
	kindFormat  entryKind = 3 // from here on the log uses a newer format, see Format
	kindBarrier entryKind = 4 // gives two voters the right to take over, see takeoverright.go
	kindData    entryKind = 5 // a batch of the data lane, see lane.go
)

// envelope is the form of a proposal in the log. Proposer, Incarnation and Seq
// name it uniquely, so that a proposal which was sent twice is applied once;
// Low is the proposer's oldest Seq that it still waits for.
type envelope struct {
	kind        entryKind
	proposer    ID
	incarnation uint64
	seq, low    uint64
	data        []byte
}

var errEnvelope = errors.New("log entry: malformed")

func (e envelope) encode() []byte {
	b := make([]byte, 1, 41+len(e.data))
	b[0] = byte(e.kind)
	for _, v := range []uint64{uint64(e.proposer), e.incarnation, e.seq, e.low} {
		b = binary.AppendUvarint(b, v)
	}
	return append(b, e.data...)
}

func decodeEnvelope(b []byte) (envelope, error) {
	r := reader{b: b}
	e := envelope{kind: entryKind(r.byte()), proposer: ID(r.uvarint()), incarnation: r.uvarint(), seq: r.uvarint(), low: r.uvarint()}
	e.data = r.b
	if r.bad || e.low > e.seq {
		return envelope{}, errEnvelope
	}
	return e, nil
}
