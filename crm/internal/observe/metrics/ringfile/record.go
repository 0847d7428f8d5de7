package ringfile

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"math"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
)

// A record is a frame on the disk or the wire, in little-endian order:
//
//	checksum:4 length:2 time:8, and for each subject: kind:1 metrics:1 count:2 length:1 name (mean:4 peak:4)...
const (
	slotSize    = 8 << 10
	headSize    = 14
	subjectHead = 5
)

var order = binary.LittleEndian

// ErrDamaged says that some bytes are no record.
var ErrDamaged = errors.New("a metrics record is damaged")

// Append adds the record of a frame. It leaves out the subjects for which a slot has no room.
func Append(out []byte, f metrics.Frame) []byte {
	start := len(out)
	out = order.AppendUint64(append(out, 0, 0, 0, 0, 0, 0), uint64(f.At))
	for i := range f.Subjects {
		s := &f.Subjects[i]
		n := len(s.Kind.Metrics())
		for n > 0 && math.IsNaN(float64(s.Mean[n-1])) { // trailing gaps take no space
			n--
		}
		if len(s.Name) > math.MaxUint8 || len(out)-start+subjectHead+len(s.Name)+8*n > slotSize {
			continue
		}
		out = order.AppendUint16(append(out, byte(s.Kind), byte(n)), s.Count)
		out = append(append(out, byte(len(s.Name))), s.Name...)
		for m := range n {
			out = order.AppendUint32(order.AppendUint32(out, math.Float32bits(s.Mean[m])), math.Float32bits(s.Peak[m]))
		}
	}
	record := out[start:]
	order.PutUint16(record[4:], uint16(len(record)))
	order.PutUint32(record, crc32.ChecksumIEEE(record[4:]))
	return out
}

// decode reads the record at the beginning of b into f, whose memory it uses again. It skips the metrics of later versions,
// and with nodeOnly all other subjects.
func decode(b []byte, f *metrics.Frame, nodeOnly bool) bool {
	if len(b) < headSize {
		return false
	}
	length := int(order.Uint16(b[4:]))
	if length < headSize || length > len(b) || order.Uint32(b) != crc32.ChecksumIEEE(b[4:length]) {
		return false
	}
	before := f.Subjects
	f.At, f.Subjects = int64(order.Uint64(b[6:])), f.Subjects[:0]
	for b = b[headSize:length]; len(b) >= subjectHead; {
		n, values := int(b[1]), subjectHead+int(b[4])
		if len(b) < values+8*n {
			return false
		}
		if nodeOnly && metrics.Kind(b[0]) != metrics.Node {
			b = b[values+8*n:]
			continue
		}
		s, name := metrics.NewSubject(metrics.Kind(b[0]), ""), b[subjectHead:values]
		if i := len(f.Subjects); i < len(before) && before[i].Name == string(name) { // as in most frames
			s.Name = before[i].Name
		} else {
			s.Name = string(name)
		}
		s.Count = max(1, order.Uint16(b[2:]))
		for m := range min(n, len(s.Kind.Metrics())) {
			s.Mean[m] = math.Float32frombits(order.Uint32(b[values+8*m:]))
			s.Peak[m] = math.Float32frombits(order.Uint32(b[values+8*m+4:]))
		}
		f.Subjects, b = append(f.Subjects, s), b[values+8*n:]
	}
	return f.At >= 0
}

// Read takes one record from a stream.
func Read(r io.Reader) (f metrics.Frame, err error) {
	record := make([]byte, headSize, 512)
	if _, err := io.ReadFull(r, record); err != nil {
		return f, err
	}
	record = append(record, make([]byte, max(0, int(order.Uint16(record[4:]))-headSize))...)
	if _, err := io.ReadFull(r, record[headSize:]); err != nil {
		return f, err
	}
	if !decode(record, &f, false) {
		return f, ErrDamaged
	}
	return f, nil
}
