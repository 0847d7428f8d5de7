package core

import (
	"encoding/binary"
	"slices"
)

// A voter's row has a cell for every member, and goes to every member. Most cells are equal, so in a
// large cluster a run of equal cells with consecutive IDs is encoded as its first cell and a count.
// The receiver decodes the same row either way, so verdicts do not depend on the encoding.

const (
	runFlag = 128             // in a cell's flags: the number of further cells follows
	maxRow  = 2 * MemberLimit // members and introduced peers
)

func (s Sight) flags() byte {
	return byte(bit(s.Hears, 1)|bit(s.Lost, 2)|bit(s.Hung, 4)|bit(s.Lossy, 8)|bit(s.Answers, 64)) | byte(s.Stream)<<4
}

// encodeRow encodes a row. Only programs that know scaleFormat can decode runs.
func encodeRow(row []Sight, runs bool) []byte {
	b := binary.AppendUvarint(make([]byte, 0, 2+3*len(row)), uint64(len(row)))
	for len(row) > 0 {
		first, n := row[0], 1
		for runs && n < len(row) && row[n].ID == first.ID+ID(n) && row[n].flags() == first.flags() {
			n++
		}
		b = append(binary.AppendUvarint(b, uint64(first.ID)), first.flags()|byte(bit(n > 1, runFlag)))
		if n > 1 {
			b = binary.AppendUvarint(b, uint64(n-1))
		}
		row = row[n:]
	}
	return b
}

// row decodes a row, reusing the memory of room.
func (r *reader) row(room []Sight) []Sight {
	left := r.uvarint()
	if r.bad = r.bad || left > maxRow; r.bad || left == 0 {
		return nil
	}
	row := slices.Grow(room[:0], int(left))
	for left > 0 {
		id, flags, more := ID(r.uvarint()), r.byte(), uint64(0)
		if flags&runFlag != 0 {
			more = r.uvarint()
		}
		if r.bad = r.bad || more >= left; r.bad {
			return nil
		}
		s := Sight{Hears: flags&1 != 0, Lost: flags&2 != 0, Hung: flags&4 != 0, Lossy: flags&8 != 0, Stream: Stream(flags >> 4 & 3), Answers: flags&64 != 0}
		for i := range ID(more + 1) {
			row = append(row, s)
			row[len(row)-1].ID = id + i
		}
		left -= more + 1
	}
	return row
}
