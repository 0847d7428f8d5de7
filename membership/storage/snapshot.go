package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"weak"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/internal/reserve"
)

// A snapshot file is this magic, the CRC-32C of the rest, and the rest: a
// raftpb.Snapshot.
var snapMagic = []byte("HFSNAP1\n")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func snapName(dir string, index uint64) string {
	return filepath.Join(snapDir(dir), fmt.Sprintf("%016x.snap", index))
}

// stagedName is the file of a snapshot that the log does not mention yet.
func stagedName(dir string) string { return filepath.Join(snapDir(dir), "next.staged") }

// Stage writes the file of a snapshot ahead of the Write that brings the same value, which then
// only renames it. It may be called from any goroutine.
func (l *Log) Stage(s *raftpb.Snapshot) error {
	l.oneStage.Lock()
	defer l.oneStage.Unlock()
	l.staging.Lock()
	l.staged = weak.Pointer[raftpb.Snapshot]{}
	l.staging.Unlock()
	if err := writeSnapshotFile(l.dir, stagedName(l.dir), s); err != nil {
		return err
	}
	l.staging.Lock()
	defer l.staging.Unlock()
	l.staged = weak.Make(s)
	return nil
}

// Reread returns a snapshot that has been written. It may be called beside Write.
func (l *Log) Reread(index, term uint64) (*raftpb.Snapshot, error) {
	return readSnapshot(l.dir, index, term)
}

// putSnapshot makes a snapshot file durable: content, name and all.
func (l *Log) putSnapshot(s *raftpb.Snapshot) error {
	l.staging.Lock()
	defer l.staging.Unlock()
	if l.staged.Value() != s {
		return writeSnapshot(l.dir, s)
	}
	if err := os.Rename(stagedName(l.dir), snapName(l.dir, s.GetMetadata().GetIndex())); err != nil {
		return fmt.Errorf("snapshot: %w", err)
	}
	return SyncDir(snapDir(l.dir))
}

func writeSnapshot(dir string, s *raftpb.Snapshot) error {
	return writeSnapshotFile(dir, snapName(dir, s.GetMetadata().GetIndex()), s)
}

// writeSnapshotFile writes the message's first field by itself, which spares a copy of the data.
func writeSnapshotFile(dir, name string, s *raftpb.Snapshot) error {
	rest, err := proto.Marshal(&raftpb.Snapshot{Metadata: s.GetMetadata()})
	if err != nil {
		return fmt.Errorf("snapshot %d: %w", s.GetMetadata().GetIndex(), err)
	}
	var tag []byte
	if s.Data != nil {
		tag = protowire.AppendVarint(protowire.AppendTag(nil, 1, protowire.BytesType), uint64(len(s.Data)))
	}
	sum := crc32.Update(crc32.Update(crc32.Checksum(tag, castagnoli), castagnoli, s.Data), castagnoli, rest)
	content := durable.Bytes(binary.LittleEndian.AppendUint32(bytes.Clone(snapMagic), sum), tag, s.Data, rest)
	if err := reserve.In(dir).Use(int64(len(s.Data)), func() error { return durable.Replace(name, 0o600, content) }); err != nil {
		return fmt.Errorf("snapshot: %w", err)
	}
	return nil
}

// SyncDir makes the names in a directory durable.
func SyncDir(dir string) error { return durable.SyncDir(dir) }

func readSnapshot(dir string, index, term uint64) (*raftpb.Snapshot, error) {
	name := snapName(dir, index)
	b, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, damaged(name, errors.New("the log depends on this snapshot, but the file is missing"))
	}
	if err != nil {
		return nil, err
	}
	body, ok := bytes.CutPrefix(b, snapMagic)
	if !ok || len(body) < 4 {
		return nil, damaged(name, errors.New("the file is truncated or is not a snapshot"))
	}
	if binary.LittleEndian.Uint32(body) != crc32.Checksum(body[4:], castagnoli) {
		return nil, damaged(name, ErrChecksum)
	}
	s := &raftpb.Snapshot{}
	if err := proto.Unmarshal(body[4:], s); err != nil {
		return nil, damaged(name, err)
	}
	if m := s.GetMetadata(); m.GetIndex() != index || m.GetTerm() != term {
		return nil, damaged(name, fmt.Errorf("the snapshot has index %d and term %d, expected index %d and term %d", m.GetIndex(), m.GetTerm(), index, term))
	}
	return s, nil
}

// listSnapshots returns the indices of all snapshot files, oldest first.
func listSnapshots(dir string) ([]uint64, error) {
	names, err := filepath.Glob(filepath.Join(snapDir(dir), "*.snap"))
	if err != nil {
		return nil, err
	}
	var out []uint64
	for _, n := range names {
		var i uint64
		if _, err := fmt.Sscanf(filepath.Base(n), "%016x.snap", &i); err == nil {
			out = append(out, i)
		}
	}
	slices.Sort(out)
	return out, nil
}

// setAside renames snapshots newer than the one that the start used: they are
// damaged, or a crash came before the log could mention them. It returns the
// others.
func (l *Log) setAside(used uint64) ([]uint64, error) {
	all, err := listSnapshots(l.dir)
	if err != nil {
		return nil, err
	}
	n := len(all)
	for ; n > 0 && all[n-1] > used; n-- {
		name := snapName(l.dir, all[n-1])
		if err := os.Rename(name, name+".unused"); err != nil {
			return nil, err
		}
	}
	return all[:n], nil
}

// purge removes what a new durable snapshot makes superfluous: snapshots
// before the previous one, and log files that end before that.
func (l *Log) purge(index uint64) error {
	if !slices.Contains(l.snaps, index) {
		l.snaps = append(l.snaps, index)
		slices.Sort(l.snaps)
	}
	for len(l.snaps) > 2 {
		if err := os.Remove(snapName(l.dir, l.snaps[0])); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		l.snaps = l.snaps[1:]
	}
	l.purgeBulk(index)
	if len(l.snaps) < 2 {
		return nil
	}
	oldest := l.snaps[0]
	if err := l.wal.ReleaseLockTo(oldest); err != nil {
		return err
	}
	files, err := segments(logDir(l.dir))
	if err != nil {
		return err
	}
	for i := 0; i+1 < len(files) && files[i+1].index < oldest; i++ {
		if err := os.Remove(files[i].path); err != nil {
			return err
		}
	}
	return SyncDir(logDir(l.dir))
}
