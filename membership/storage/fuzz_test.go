package storage

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-ha/holdfast/membership/core"
)

// template is a log of three entries, and where its next record would begin.
type template struct {
	dir, file string
	content   []byte
	end       int
	crc       uint32
}

func newTemplate(f *testing.F) *template {
	f.Helper()
	dir, err := os.MkdirTemp("/dev/shm", "holdfast")
	if err != nil {
		dir = f.TempDir()
	}
	f.Cleanup(func() { os.RemoveAll(dir) })
	if err := Create(dir, snapshot(1, 1, "first")); err != nil {
		f.Fatal(err)
	}
	l, _, err := Open(dir, hclog.NewNullLogger())
	if err != nil {
		f.Fatal(err)
	}
	for i := uint64(2); i < 5; i++ {
		if err := l.Write(core.Write{Entries: []*raftpb.Entry{entry(i, 1, "x")}, HardState: state(1, i)}); err != nil {
			f.Fatal(err)
		}
	}
	if err := l.Close(); err != nil {
		f.Fatal(err)
	}
	files, err := segments(logDir(dir))
	if err != nil || len(files) != 1 {
		f.Fatal(files, err)
	}
	t := &template{dir: dir, file: files[0].path}
	if t.content, err = os.ReadFile(t.file); err != nil {
		f.Fatal(err)
	}
	if t.end, err = scan(t.content, &t.crc, &meaning{}); err != nil {
		f.Fatal(err)
	}
	return t
}

// read opens the log with b behind its records. It is refused as damaged, or it
// has what was acknowledged before.
func (l *template) read(t *testing.T, b []byte) {
	t.Helper()
	if len(b) > len(l.content)-l.end {
		return
	}
	file := append(append(append([]byte(nil), l.content[:l.end]...), b...), make([]byte, len(l.content)-l.end-len(b))...)
	if err := os.WriteFile(l.file, file, 0o600); err != nil {
		t.Fatal(err)
	}
	log, s, err := Open(l.dir, hclog.NewNullLogger())
	if errors.Is(err, ErrDamaged) {
		if !strings.Contains(err.Error(), logDir(l.dir)) && !strings.Contains(err.Error(), snapDir(l.dir)) {
			t.Fatalf("the error names no file: %v", err)
		}
		return
	}
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	if s.HardState.GetCommit() < 4 || s.Snapshot.GetMetadata().GetIndex()+uint64(len(s.Entries)) < s.HardState.GetCommit() {
		t.Fatalf("%x: snapshot %d, %d entries and commit index %d", b, s.Snapshot.GetMetadata().GetIndex(), len(s.Entries), s.HardState.GetCommit())
	}
}

// Any bytes at all behind the last record.
func FuzzLogBytes(f *testing.F) {
	l := newTemplate(f)
	f.Add([]byte{})
	f.Add(l.content[:l.end])
	f.Add([]byte("a torn write, perhaps"))
	f.Fuzz(func(t *testing.T, b []byte) { l.read(t, b) })
}

// One more record whose checksum is right, as a faulty program would write it.
func FuzzLogRecord(f *testing.F) {
	l := newTemplate(f)
	for kind, m := range map[int64]proto.Message{wal.EntryType: entry(5, 1, "x"), wal.StateType: marked(state(1, 4)), wal.SnapshotType: &walpb.Snapshot{Index: new(uint64(4)), Term: new(uint64(1))}} {
		b, err := proto.Marshal(m)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(kind, b)
	}
	f.Add(int64(wal.MetadataType), metadata)
	f.Add(int64(wal.CrcType), []byte{})
	f.Fuzz(func(t *testing.T, kind int64, content []byte) {
		rec := &walpb.Record{Type: new(kind), Crc: new(crc32.Update(l.crc, castagnoli, content)), Data: content}
		b, err := proto.Marshal(rec)
		if err != nil {
			t.Fatal(err)
		}
		pad := (8 - len(b)%8) % 8
		head := uint64(len(b))
		if pad > 0 {
			head |= uint64(0x80|pad) << 56
		}
		l.read(t, append(append(binary.LittleEndian.AppendUint64(nil, head), b...), make([]byte, pad)...))
	})
}

// A snapshot file with any content.
func FuzzSnapshotFile(f *testing.F) {
	l := newTemplate(f)
	name := snapName(l.dir, 1)
	good, err := os.ReadFile(name)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(good[len(snapMagic)+4:], true)
	f.Add(good, false)
	f.Fuzz(func(t *testing.T, b []byte, sum bool) {
		if sum { // a right checksum, so that the rest is looked at
			b = append(binary.LittleEndian.AppendUint32(append([]byte(nil), snapMagic...), crc32.Checksum(b, castagnoli)), b...)
		}
		if err := os.WriteFile(name, b, 0o600); err != nil {
			t.Fatal(err)
		}
		s, err := readSnapshot(l.dir, 1, 1)
		if err == nil && s.GetMetadata().GetIndex() != 1 || err != nil && !errors.Is(err, ErrDamaged) {
			t.Fatalf("%v, %v", s, err)
		}
	})
}
