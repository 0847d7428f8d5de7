package storage

import (
	"bufio"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"go.etcd.io/etcd/server/v3/storage/wal"

	"github.com/holdfast-ha/holdfast/internal/reserve"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// A bulk file holds only the application's bytes. Its size and checksum are in the snapshot that names it.
// The file gets its final name when it is durable, and before that snapshot is written.

const (
	bulkBuffer = 256 << 10
	// bulkSync bounds the unsynced bytes of a bulk file, for which an fsync of the log may have to wait.
	bulkSync = 4 << 20

	renderedPart = "rendered.part"
	receivedPart = "received.part"
	bulkPattern  = "%016x-%08x.bulk"
)

// ErrChecksum is returned for a received bulk file that differs from the one its snapshot names.
var ErrChecksum = errors.New("checksum mismatch")

func bulkName(dir string, b core.Bulk) string {
	return filepath.Join(snapDir(dir), fmt.Sprintf(bulkPattern, b.Index, b.Sum))
}

// bulkWriter writes a bulk file under a temporary name. The first Write creates the file.
type bulkWriter struct {
	log     *Log
	part    string
	file    *os.File
	written core.Bulk
	synced  uint64
}

func (w *bulkWriter) Write(b []byte) (int, error) {
	err := w.append(b)
	// A snapshot that does not fit must leave the log room for its next segment.
	if space := reserve.In(w.log.dir); reserve.NoSpace(err) && space.Size() > wal.SegmentSizeBytes+2*int64(len(b))+overrun {
		err = space.Use(int64(len(b)), func() error { return w.append(b) })
	}
	if err != nil {
		return 0, err
	}
	w.written.Size += uint64(len(b))
	w.written.Sum = crc32.Update(w.written.Sum, castagnoli, b)
	if w.written.Size-w.synced >= bulkSync {
		w.synced, err = w.written.Size, w.file.Sync()
	}
	return len(b), err
}

// append may be repeated after a failure.
func (w *bulkWriter) append(b []byte) (err error) {
	if w.file == nil {
		w.file, err = os.OpenFile(filepath.Join(snapDir(w.log.dir), w.part), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	}
	if err == nil {
		_, err = w.file.WriteAt(b, int64(w.written.Size))
	}
	return err
}

func (w *bulkWriter) commit() error {
	if err := errors.Join(w.file.Sync(), w.file.Close()); err != nil {
		return err
	}
	if err := os.Rename(w.file.Name(), bulkName(w.log.dir, w.written)); err != nil {
		return err
	}
	w.file = nil
	return SyncDir(snapDir(w.log.dir))
}

// discard removes a file that was not committed. If that fails, the next file overwrites it.
func (w *bulkWriter) discard() {
	if w.file != nil {
		_, _ = w.file.Close(), os.Remove(w.file.Name())
		w.file = nil
		w.log.reclaim()
	}
}

// WriteBulk durably stores the output of render as the bulk file of the snapshot at index.
// Without output it returns the zero Bulk. It may be called from any goroutine.
func (l *Log) WriteBulk(index uint64, render func(io.Writer) error) (core.Bulk, error) {
	l.oneStage.Lock()
	defer l.oneStage.Unlock()
	w := &bulkWriter{log: l, part: renderedPart, written: core.Bulk{Index: index}}
	defer w.discard()
	buffered := bufio.NewWriterSize(w, bulkBuffer)
	if err := render(buffered); err != nil {
		return core.Bulk{}, err
	}
	if err := buffered.Flush(); err != nil || w.written.Size == 0 {
		return core.Bulk{}, err
	}
	return w.written, w.commit()
}

// ReceiveBulk stores the next chunk of a peer's bulk file. With the last chunk it verifies the file and makes it durable.
// One goroutine may call ReceiveBulk and DiscardBulk concurrently with Write.
func (l *Log) ReceiveBulk(c core.BulkChunk, data []byte) error {
	w := &l.received
	if c.Offset == 0 {
		w.discard()
		*w = bulkWriter{log: l, part: receivedPart, written: core.Bulk{Index: c.Bulk.Index}}
	} else if w.file == nil || c.Offset != w.written.Size {
		return fmt.Errorf("snapshot %d: the chunk at byte %d is out of sequence", c.Bulk.Index, c.Offset)
	}
	_, err := w.Write(data)
	if err == nil && w.written.Size < c.Bulk.Size {
		return nil
	}
	defer w.discard()
	switch {
	case err != nil:
		return err
	case w.written != c.Bulk:
		return ErrChecksum
	}
	return w.commit()
}

// DiscardBulk removes a partly received file.
func (l *Log) DiscardBulk() { l.received.discard() }

// OpenBulk opens a bulk file for reading. It may be called from any goroutine.
func (l *Log) OpenBulk(b core.Bulk) (*os.File, error) { return os.Open(bulkName(l.dir, b)) }

func (l *Log) verifyBulk(b core.Bulk) error {
	if b.Size == 0 {
		return nil
	}
	f, err := l.OpenBulk(b)
	if errors.Is(err, fs.ErrNotExist) {
		return damaged(bulkName(l.dir, b), errors.New("a snapshot depends on this file, but the file is missing"))
	}
	if err != nil {
		return err
	}
	defer f.Close()
	sum := crc32.New(castagnoli)
	size, err := io.Copy(sum, f)
	if err == nil && (uint64(size) != b.Size || sum.Sum32() != b.Sum) {
		return damaged(f.Name(), ErrChecksum)
	}
	return err
}

// listBulk returns the bulk files whose snapshot index matches.
func listBulk(dir string, matches func(index uint64) bool) (names []string) {
	files, _ := os.ReadDir(snapDir(dir)) // the callers only manage disk space
	for _, f := range files {
		var b core.Bulk
		if _, err := fmt.Sscanf(f.Name(), bulkPattern, &b.Index, &b.Sum); err == nil && matches(b.Index) {
			names = append(names, bulkName(dir, b))
		}
	}
	return names
}

// removeLeftovers removes the files that a crash left without a snapshot.
func (l *Log) removeLeftovers() {
	unused := listBulk(l.dir, func(index uint64) bool { return !slices.Contains(l.snaps, index) })
	l.remove(append(unused, filepath.Join(snapDir(l.dir), renderedPart), filepath.Join(snapDir(l.dir), receivedPart)))
}

// purgeBulk removes obsolete files in the background, because removing a large file would delay the log.
// Files after the newest snapshot stay: their snapshots may be about to be written.
func (l *Log) purgeBulk(newest uint64) {
	if old := listBulk(l.dir, func(index uint64) bool { return index < newest && !slices.Contains(l.snaps, index) }); len(old) > 0 {
		l.purging.Go(func() {
			l.remove(old)
			l.reclaim()
		})
	}
}

func (l *Log) remove(names []string) {
	for _, name := range names {
		if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			l.logger.Warn("cannot remove an unused snapshot file", "error", err)
		}
	}
}
