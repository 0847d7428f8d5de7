package storage

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"weak"

	"github.com/hashicorp/go-hclog"
	"go.etcd.io/etcd/client/pkg/v3/fileutil"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"

	"github.com/holdfast-ha/holdfast/internal/reserve"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// ErrDamaged marks every refusal to open because of what the disk holds.
var ErrDamaged = errors.New("stored cluster log is damaged")

// rejoin is the way out of all damage.
const rejoin = "move this directory away, remove this node from the cluster on another node (`crm cluster remove`) and join it again"

// Log is an open log with its snapshots. One goroutine may use it at a time.
type Log struct {
	dir    string
	wal    *wal.WAL
	logger hclog.Logger
	failed error
	state  *raftpb.HardState // the last one written, marked
	snaps  []uint64          // indices of the snapshots on disk, oldest first

	oneStage sync.Mutex
	staging  sync.Mutex                    // guards staged and its file
	staged   weak.Pointer[raftpb.Snapshot] // whose file Stage has written

	received bulkWriter
	purging  sync.WaitGroup
}

func logDir(dir string) string  { return filepath.Join(dir, "log") }
func snapDir(dir string) string { return filepath.Join(dir, "snapshots") }

// segmentBytes is the size of a log segment. etcd's 64 MB, of which two are
// always allocated, are much for a log that snapshots keep short, above all
// where several members share a machine or the folder lies in memory.
const segmentBytes = 16 << 20

var sizeOnce sync.Once

// setSegmentSize sets what the wal package keeps in a variable, once, because
// several members may run in one process.
func setSegmentSize() { sizeOnce.Do(func() { wal.SegmentSizeBytes = segmentBytes }) }

// Exists says whether dir holds a log.
func Exists(dir string) bool { return wal.Exist(logDir(dir)) }

// Create makes a new log in dir, which must hold none. first, if not nil, is
// the snapshot with which the cluster begins; a member that joins has none.
func Create(dir string, first *raftpb.Snapshot) error {
	setSegmentSize()
	if Exists(dir) {
		return fmt.Errorf("create log in %s: a log already exists", dir)
	}
	if err := os.MkdirAll(snapDir(dir), 0o700); err != nil {
		return fmt.Errorf("create log: %w", err)
	}
	w, err := wal.Create(zap.NewNop(), logDir(dir), metadata)
	if err != nil {
		return fmt.Errorf("create log in %s: %w", dir, err)
	}
	l := &Log{dir: dir, wal: w, logger: hclog.NewNullLogger(), state: &raftpb.HardState{}}
	if first != nil {
		m := first.GetMetadata()
		hs := &raftpb.HardState{Term: new(m.GetTerm()), Vote: new(uint64(0)), Commit: new(m.GetIndex())}
		err = l.Write(core.Write{Snapshot: first, HardState: hs, Install: true})
	}
	if err := errors.Join(err, l.Close()); err != nil {
		return fmt.Errorf("create log in %s: %w", dir, err)
	}
	return nil
}

// Open opens the log in dir and returns what it holds.
func Open(dir string, logger hclog.Logger) (*Log, core.Stored, error) {
	setSegmentSize()
	l := &Log{dir: dir, logger: logger}
	if l.allocateAhead(0) {
		defer l.reclaim()
	}
	var stored core.Stored
	err := reserve.In(dir).Use(0, func() (err error) {
		if stored, err = l.open(); err != nil && l.wal != nil {
			_ = l.wal.Close() // the first error is the one that matters
			l.wal = nil
		}
		return err
	})
	if err != nil {
		return nil, core.Stored{}, fmt.Errorf("open log in %s: %w", dir, err)
	}
	return l, stored, nil
}

func (l *Log) open() (core.Stored, error) {
	if !Exists(l.dir) {
		return core.Stored{}, errors.New("the log does not exist; run `crm cluster init` or `crm cluster join` first")
	}
	if err := restoreLength(logDir(l.dir)); err != nil {
		return core.Stored{}, err
	}
	marks, last, err := audit(logDir(l.dir), l.logger)
	if err != nil {
		return core.Stored{}, err
	}
	snap, err := l.newestSnapshot(marks)
	if err != nil {
		return core.Stored{}, err
	}
	return l.read(snap, last)
}

// newestSnapshot returns the snapshot to start from, nil for none: the newest
// that the log mentions, or an older one if that is damaged. Whether the log
// reaches back to an older one shows when it is read.
func (l *Log) newestSnapshot(marks []*walpb.Snapshot) (*raftpb.Snapshot, error) {
	var firstErr error
	for _, m := range slices.Backward(marks) {
		if m.GetIndex() == 0 {
			continue
		}
		s, err := readSnapshot(l.dir, m.GetIndex(), m.GetTerm())
		if err == nil {
			err = l.verifyBulk(core.BulkOf(s))
		}
		if err == nil {
			if firstErr != nil {
				l.logger.Warn("the newest snapshot is damaged, starting from the previous one", "error", firstErr, "index", m.GetIndex())
			}
			return s, nil
		}
		if firstErr == nil {
			firstErr = err
		}
	}
	return nil, firstErr
}

func (l *Log) read(snap *raftpb.Snapshot, end tail) (core.Stored, error) {
	m := snap.GetMetadata()
	l.state = &raftpb.HardState{}
	w, err := wal.Open(zap.NewNop(), logDir(l.dir), &walpb.Snapshot{Index: new(m.GetIndex()), Term: new(m.GetTerm())})
	if err != nil {
		if errors.Is(err, fileutil.ErrLocked) {
			return core.Stored{}, errors.New("the log is in use: another daemon is running in this directory")
		}
		return core.Stored{}, damaged(logDir(l.dir), err)
	}
	l.wal = w
	hs, entries, err := readAll(w, end)
	if err != nil {
		return core.Stored{}, damaged(logDir(l.dir), fmt.Errorf("after snapshot %d: %w", m.GetIndex(), err))
	}
	l.state = hs
	entries = dropStale(entries, m.GetTerm())
	last := m.GetIndex() + uint64(len(entries))
	if hs.GetCommit() > last {
		return core.Stored{}, damaged(logDir(l.dir), fmt.Errorf("entries up to index %d were committed, but the log ends at index %d", hs.GetCommit(), last))
	}
	if l.snaps, err = l.setAside(m.GetIndex()); err != nil {
		return core.Stored{}, err
	}
	l.removeLeftovers()
	return core.Stored{Snapshot: snap, HardState: hs, Entries: entries}, nil
}

// dropStale cuts off entries that were in the log when a snapshot from the
// leader replaced it: their term is lower than that of what precedes them,
// which no raft log has otherwise.
func dropStale(entries []*raftpb.Entry, term uint64) []*raftpb.Entry {
	for i, e := range entries {
		if e.GetTerm() < term {
			return entries[:i]
		}
		term = e.GetTerm()
	}
	return entries
}

func damaged(file string, err error) error {
	if reserve.NoSpace(err) {
		return fmt.Errorf("%s: %w; nothing is damaged: free disk space for one more log file (%d MB) and start again", file, err, segmentBytes>>20)
	}
	return fmt.Errorf("%w: %s: %v; %s", ErrDamaged, file, err, rejoin)
}

// Write makes w durable. After an error every further Write fails with it.
func (l *Log) Write(w core.Write) error {
	if l.failed != nil {
		return l.failed
	}
	if err := l.write(w); err != nil {
		l.failed = fmt.Errorf("log in %s: %w", l.dir, err)
	}
	return l.failed
}

// write keeps an order that survives a crash at any point: the snapshot file,
// its mark in the log, then the entries and state that rest on it, and only
// then the removal of what it replaces.
func (l *Log) write(w core.Write) error {
	if n := len(l.snaps); w.Snapshot != nil && n > 0 && w.Snapshot.GetMetadata().GetIndex() < l.snaps[n-1] {
		return fmt.Errorf("cannot save snapshot %d, because the newer snapshot %d already exists", w.Snapshot.GetMetadata().GetIndex(), l.snaps[n-1])
	}
	size := 0
	for _, e := range w.Entries {
		size += len(e.GetData()) + 64 // the record's frame
	}
	if l.allocateAhead(int64(size)) {
		defer l.reclaim()
	}
	if w.Snapshot != nil {
		if err := l.putSnapshot(w.Snapshot); err != nil {
			return err
		}
		m := w.Snapshot.GetMetadata()
		mark := &walpb.Snapshot{Index: new(m.GetIndex()), Term: new(m.GetTerm()), ConfState: m.GetConfState()}
		if err := l.wal.SaveSnapshot(mark); err != nil {
			return err
		}
	}
	if w.HardState != nil {
		l.state = marked(w.HardState)
	}
	// Every batch ends with a state, so that a new segment never lacks one.
	if err := l.wal.Save(l.state, w.Entries); err != nil {
		return err
	}
	// Save always syncs entries, but keeps a bare commit index in memory. Rule R0 needs that on disk too.
	if len(w.Entries) == 0 {
		if err := l.wal.Sync(); err != nil {
			return err
		}
	}
	if w.Snapshot != nil {
		return l.purge(w.Snapshot.GetMetadata().GetIndex())
	}
	return nil
}

// Close closes the log. It does not make anything durable that Write has not.
func (l *Log) Close() error {
	if l.wal == nil {
		return nil
	}
	l.purging.Wait()
	err := l.wal.Close()
	l.wal = nil
	l.reclaim()
	if l.failed != nil {
		return nil // it was reported
	}
	return err
}
