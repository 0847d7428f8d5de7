package blockdev

import (
	"io"
	"maps"
	"sync"
)

// chunkSize is the unit of copy-on-write. The size of a base image must be a multiple of it.
const chunkSize = 64 << 10

// Storage holds the contents of a disk.
type Storage interface {
	io.ReaderAt
	io.WriterAt
}

// Overlay stores what one machine has written to its private disks, so that all machines can share
// the same base images.
type Overlay struct {
	mu     sync.Mutex
	file   Storage
	chunks map[chunk]int64 // offsets in file
	end    int64           // of the used part of file
	frozen int64           // chunks before this offset may belong to a snapshot, and are never changed
}

type chunk struct {
	disk  *overlayDisk
	start int64
}

// Snapshot is the state of all disks of an Overlay at one instant.
type Snapshot struct{ chunks map[chunk]int64 }

// NewOverlay returns an overlay that keeps changed chunks in file.
func NewOverlay(file Storage) *Overlay { return &Overlay{file: file, chunks: map[chunk]int64{}} }

// Disk returns a writable disk that initially has the contents of base.
func (o *Overlay) Disk(base io.ReaderAt) Storage { return &overlayDisk{o, base} }

// Snapshot records the current contents of all disks.
func (o *Overlay) Snapshot() Snapshot {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.frozen = o.end
	return Snapshot{maps.Clone(o.chunks)}
}

// Revert restores a snapshot. All snapshots remain valid.
func (o *Overlay) Revert(s Snapshot) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.chunks, o.end = maps.Clone(s.chunks), o.frozen
}

type overlayDisk struct {
	*Overlay
	base io.ReaderAt
}

// ReadAt implements io.ReaderAt.
func (d *overlayDisk) ReadAt(p []byte, offset int64) (int, error) { return d.split(p, offset, d.read) }

// WriteAt implements io.WriterAt.
func (d *overlayDisk) WriteAt(p []byte, offset int64) (int, error) {
	return d.split(p, offset, d.write)
}

// split calls do for each part of a request that lies in one chunk.
func (d *overlayDisk) split(p []byte, offset int64, do func(p []byte, c chunk, within int64) (int, error)) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for done := 0; done < len(p); {
		within := offset % chunkSize
		n := min(len(p)-done, int(chunkSize-within))
		if _, err := do(p[done:done+n], chunk{d, offset - within}, within); err != nil {
			return done, err
		}
		done, offset = done+n, offset+int64(n)
	}
	return len(p), nil
}

func (d *overlayDisk) read(p []byte, c chunk, within int64) (int, error) {
	if at, changed := d.chunks[c]; changed {
		return d.file.ReadAt(p, at+within)
	}
	return d.base.ReadAt(p, c.start+within)
}

func (d *overlayDisk) write(p []byte, c chunk, within int64) (int, error) {
	if at, changed := d.chunks[c]; changed && at >= d.frozen {
		return d.file.WriteAt(p, at+within)
	}
	whole := make([]byte, chunkSize)
	if _, err := d.read(whole, c, 0); err != nil {
		return 0, err
	}
	copy(whole[within:], p)
	if _, err := d.file.WriteAt(whole, d.end); err != nil {
		return 0, err
	}
	d.chunks[c] = d.end
	d.end += chunkSize
	return len(p), nil
}
