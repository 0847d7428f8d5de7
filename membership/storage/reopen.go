package storage

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3/raftpb"
)

// When etcd opens a log for writing, it cuts the last segment behind its last record and allocates the
// rest again. A full disk or a crash between the two steps leaves a short file, which the audit takes
// for damage. So the end of the records is noted first, in the name of an empty file, which needs no
// free block.
//
// Invariant: nothing is appended while a note exists. A segment that reaches its noted end has
// therefore lost nothing.

// endNote stands between a segment's name and the offset in the name of a note.
const endNote = ".ends-at-"

// tail is the last segment and the offset behind its last record.
type tail struct {
	path string
	end  int
}

// readAll reads a log that was just opened, and makes it ready for appending.
func readAll(w *wal.WAL, last tail) (*raftpb.HardState, []*raftpb.Entry, error) {
	dir := filepath.Dir(last.path)
	if err := os.WriteFile(last.path+endNote+strconv.Itoa(last.end), nil, 0o600); err != nil {
		return nil, nil, err
	}
	if err := SyncDir(dir); err != nil {
		return nil, nil, err
	}
	_, state, entries, err := w.ReadAll()
	if err != nil {
		return nil, nil, err
	}
	// The full length must be durable before the note goes.
	if err := w.Sync(); err != nil {
		return nil, nil, err
	}
	notes, err := endNotes(dir)
	for _, note := range notes {
		err = errors.Join(err, os.Remove(filepath.Join(dir, note)))
	}
	return state, entries, errors.Join(err, SyncDir(dir))
}

func endNotes(dir string) (names []string, err error) {
	files, err := os.ReadDir(dir)
	for _, f := range files {
		if strings.Contains(f.Name(), endNote) {
			names = append(names, f.Name())
		}
	}
	return names, err
}

// restoreLength gives a segment its length back after an interrupted readAll. It adds a hole, which needs no free block.
func restoreLength(dir string) error {
	notes, err := endNotes(dir)
	if err != nil {
		return err
	}
	for _, note := range notes {
		name, offset, _ := strings.Cut(note, endNote)
		path := filepath.Join(dir, name)
		end, badName := strconv.ParseInt(offset, 10, 64)
		info, err := os.Stat(path)
		if err := errors.Join(badName, err); err != nil {
			return damaged(filepath.Join(dir, note), err)
		}
		if end <= info.Size() && info.Size() < wal.SegmentSizeBytes {
			if err := os.Truncate(path, wal.SegmentSizeBytes); err != nil {
				return fmt.Errorf("cannot restore the length of the last log file: %w", err)
			}
		}
	}
	return nil
}
