package storage

import (
	"os"
	"path/filepath"

	"go.etcd.io/etcd/server/v3/storage/wal"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/reserve"
)

// A failed write to the log is final, so on a disk that is nearly full the log's blocks are allocated beforehand,
// from the reserve if necessary.

// overrun is allocated beyond a write that may cross the end of a segment.
const overrun = 256 << 10

// FillReserve holds space back for three segments, two snapshots and small files. It reports whether the disk is too full for that.
func FillReserve(dir string) (full bool) {
	setSegmentSize()
	size := 3*wal.SegmentSizeBytes + 4<<20
	if all, _ := listSnapshots(dir); len(all) > 0 {
		newest := all[len(all)-1]
		for _, name := range append(listBulk(dir, func(index uint64) bool { return index == newest }), snapName(dir, newest)) {
			if file, err := os.Stat(name); err == nil {
				size += 2 * file.Size()
			}
		}
	}
	return reserve.NoSpace(reserve.In(dir).Fill(size)) || !hasFree(dir, overrun)
}

// hasFree counts the blocks that only root may use if this process may use them.
func hasFree(dir string, size int64) bool {
	var st unix.Statfs_t
	if unix.Statfs(dir, &st) != nil || st.Blocks == 0 {
		return true
	}
	if os.Geteuid() == 0 && st.Bfree > st.Bavail+extPrivateBlocks {
		st.Bavail = st.Bfree - extPrivateBlocks
	}
	return int64(st.Bavail)*int64(st.Bsize) >= size && (st.Files == 0 || st.Ffree > 2)
}

// extPrivateBlocks is the most that ext4 reports as free and gives to nobody.
const extPrivateBlocks = 4096

// allocateAhead prepares the current segment for a write, and the two files that etcd uses in turn for the next
// segment. Errors are left to the write, which may fit anyway. It reports whether space is short.
func (l *Log) allocateAhead(size int64) (short bool) {
	space := reserve.In(l.dir)
	if hasFree(l.dir, 4*wal.SegmentSizeBytes+size) || !space.Exists() {
		return false
	}
	if all, _ := segments(logDir(l.dir)); len(all) > 0 {
		_ = space.Allocate(all[len(all)-1].path, wal.SegmentSizeBytes+(size/overrun+2)*overrun)
	}
	for _, next := range []string{"0.tmp", "1.tmp"} {
		_ = space.Allocate(filepath.Join(logDir(l.dir), next), wal.SegmentSizeBytes)
	}
	return true
}

// reclaim returns the space of files that were just removed or truncated to the reserve, before another program takes it.
func (l *Log) reclaim() {
	if reserve.In(l.dir).Exists() {
		FillReserve(l.dir)
	}
}
