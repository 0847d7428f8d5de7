// Package wal forwards to etcd's write-ahead log.
//
// Deprecated: Use go.etcd.io/etcd/server/v3/storage/wal, or package storage, which also checks a log for damage.
package wal

import (
	_ "unsafe" // for go:linkname

	"go.etcd.io/etcd/client/pkg/v3/fileutil"
	etcd "go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
)

// The types of records.
const (
	MetadataType = etcd.MetadataType
	EntryType    = etcd.EntryType
	StateType    = etcd.StateType
	CrcType      = etcd.CrcType
	SnapshotType = etcd.SnapshotType
)

// SegmentSizeBytes is the size of a new segment. It is etcd's variable under a second name: a copy could be set to no effect.
//
//go:linkname SegmentSizeBytes go.etcd.io/etcd/server/v3/storage/wal.SegmentSizeBytes
var SegmentSizeBytes int64

// The errors of reading a log.
var (
	ErrMetadataConflict = etcd.ErrMetadataConflict
	ErrFileNotFound     = etcd.ErrFileNotFound
	ErrCRCMismatch      = etcd.ErrCRCMismatch
	ErrSnapshotMismatch = etcd.ErrSnapshotMismatch
	ErrSnapshotNotFound = etcd.ErrSnapshotNotFound
	ErrSliceOutOfRange  = etcd.ErrSliceOutOfRange
	ErrDecoderNotFound  = etcd.ErrDecoderNotFound
)

// WAL is an open log.
type WAL struct{ *etcd.WAL }

// Save appends entries and a state. Unlike etcd's, it also syncs a state in which only the commit index is new.
func (w *WAL) Save(st *raftpb.HardState, ents []*raftpb.Entry) error {
	if err := w.WAL.Save(st, ents); err != nil || len(ents) > 0 {
		return err
	}
	return w.Sync()
}

func wrap(w *etcd.WAL, err error) (*WAL, error) {
	if err != nil {
		return nil, err
	}
	return &WAL{w}, nil
}

// Create makes a log that is ready for appending.
func Create(lg *zap.Logger, dirpath string, metadata []byte) (*WAL, error) {
	return wrap(etcd.Create(lg, dirpath, metadata))
}

// Open opens a log at a snapshot. ReadAll must be called before anything is appended.
func Open(lg *zap.Logger, dirpath string, snap *walpb.Snapshot) (*WAL, error) {
	return wrap(etcd.Open(lg, dirpath, snap))
}

// Exist reports whether dir holds a log.
func Exist(dir string) bool { return etcd.Exist(dir) }

// ValidSnapshotEntries lists the committed snapshots that a log mentions.
func ValidSnapshotEntries(lg *zap.Logger, walDir string) ([]*walpb.Snapshot, error) {
	return etcd.ValidSnapshotEntries(lg, walDir)
}

// Decoder reads records.
type Decoder = etcd.Decoder

// NewDecoder reads the records of segments.
func NewDecoder(r ...fileutil.FileReader) Decoder { return etcd.NewDecoder(r...) }

// NewDecoderAdvanced is NewDecoder with the choice to read past wrong checksums.
func NewDecoderAdvanced(continueOnCrcError bool, r ...fileutil.FileReader) Decoder {
	return etcd.NewDecoderAdvanced(continueOnCrcError, r...)
}

// MustUnmarshalEntry decodes the data of an entry record, or panics.
func MustUnmarshalEntry(d []byte) *raftpb.Entry { return etcd.MustUnmarshalEntry(d) }

// MustUnmarshalState decodes the data of a state record, or panics.
func MustUnmarshalState(d []byte) *raftpb.HardState { return etcd.MustUnmarshalState(d) }
