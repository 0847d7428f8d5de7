package membership

import (
	"errors"
	"io"
	"io/fs"

	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/storage"
)

// BulkApplication is a DataApplication whose state is too large to be copied in memory. Once all members
// support it, the large part of each snapshot is streamed to and from a bulk file.
type BulkApplication interface {
	DataApplication
	// FreezeBulk is like Freeze, but the function writes the large part of the state to bulk and returns the rest.
	// If the function writes nothing, the snapshot is later passed to Restore.
	FreezeBulk() func(bulk io.Writer) (rest []byte, err error)
	// RestoreBulk replaces the whole state. It must open and read the file on another goroutine.
	RestoreBulk(rest []byte, open func() (fs.File, error)) error
}

// freeze returns the function that writes a snapshot's bulk file, if any, and returns a renderer for the rest.
func (m *Member) freeze(app DataApplication, e core.TakeSnapshot) func() (core.Bulk, renderer) {
	streaming, ok := app.(BulkApplication)
	if !ok || !e.Bulk {
		frozen := app.Freeze()
		return func() (core.Bulk, renderer) { return core.Bulk{}, frozen }
	}
	frozen := streaming.FreezeBulk()
	return func() (core.Bulk, renderer) {
		var rest []byte
		bulk, err := m.disk.WriteBulk(e.Index, func(w io.Writer) (err error) {
			rest, err = frozen(stoppableWriter{w, m.done})
			return err
		})
		return bulk, func(head []byte) ([]byte, error) { return append(head, rest...), err }
	}
}

// renderer appends the application's part of a snapshot to head.
type renderer = func(head []byte) ([]byte, error)

// stoppableWriter keeps Close from waiting for a large snapshot.
type stoppableWriter struct {
	to   io.Writer
	done <-chan struct{}
}

func (w stoppableWriter) Write(b []byte) (int, error) {
	select {
	case <-w.done:
		return 0, ErrClosed
	default:
		return w.to.Write(b)
	}
}

func (m *Member) restore(e core.Restore) error {
	if e.Bulk.Size == 0 {
		return m.cfg.App.Restore(e.Data)
	}
	app, ok := m.cfg.App.(BulkApplication)
	if !ok {
		return errors.New("bulk files are not supported")
	}
	return app.RestoreBulk(e.Data, func() (fs.File, error) { return m.disk.OpenBulk(e.Bulk) })
}

func (m *Member) readBulk(e core.ReadBulk) core.BulkRead {
	data := make([]byte, e.Size)
	f, err := m.disk.OpenBulk(e.Bulk)
	if err == nil {
		defer f.Close()
		_, err = f.ReadAt(data, int64(e.Offset))
	}
	if err != nil {
		m.logger.Error("cannot read the snapshot that a peer needs; taking a new snapshot", "index", e.Bulk.Index, "error", err)
	}
	return core.BulkRead{BulkChunk: e.BulkChunk, For: e.For, Data: data, Err: err}
}

func (m *Member) writeBulk(e core.WriteBulk) core.BulkWritten {
	err := m.disk.ReceiveBulk(e.BulkChunk, e.Data)
	corrupt := errors.Is(err, storage.ErrChecksum)
	if corrupt {
		m.logger.Warn("the leader's snapshot is damaged; requesting a new snapshot", "index", e.Bulk.Index, "error", err)
	}
	return core.BulkWritten{Seq: e.Seq, Corrupt: corrupt, Err: err}
}

// runTransfers reads and writes chunks of bulk files, so that neither the loop nor the log waits for them.
func (m *Member) runTransfers() {
	defer m.disk.DiscardBulk()
	m.runQueue(m.transfers)
}
