package ringfile

import (
	"errors"
	"os"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
)

// File has the figures of one node. It is opened for each use, so it may be deleted at any time.
// One goroutine may write while others read.
type File struct {
	path  string
	tiers []metrics.Tier

	// NodeOnly has [File.Each] leave out disks, interfaces and resources, which are most of its work.
	NodeOnly bool
}

// scratch is the memory for one use of a file.
type scratch struct {
	slot  [slotSize]byte
	frame metrics.Frame
}

var scratches = sync.Pool{New: func() any { return new(scratch) }}

// usualRecord is enough for a node with about thirty disks, interfaces and resources.
const usualRecord = 2 << 10

// read fills s.frame, and reports whether the slot has a record.
func (s *scratch) read(file *os.File, offset int64, nodeOnly bool) bool {
	n, _ := file.ReadAt(s.slot[:usualRecord], offset) // what can not be read is a gap
	if n == usualRecord && order.Uint16(s.slot[4:]) > usualRecord {
		n, _ = file.ReadAt(s.slot[:], offset)
	}
	return decode(s.slot[:n], &s.frame, nodeOnly)
}

// offset is the place of the slot that a time has in a tier.
func (f File) offset(tier int, at int64) (slots int64) {
	for _, t := range f.tiers[:tier] {
		slots += t.Slots
	}
	return (slots + at/f.tiers[tier].Step%f.tiers[tier].Slots) * slotSize
}

// reserve is the space that figures leave to the log, which has the same disk.
const reserve = 64 << 20

var errNoRoom = errors.New("less than 64 MiB of disk space is free")

// Add keeps a new measurement. It replaces what a clock that ran ahead has left in its slots.
func (f File) Add(frame metrics.Frame) error { return f.write(false, frame) }

// Fill keeps those of some earlier measurements that the file lacks.
func (f File) Fill(frames []metrics.Frame) error { return f.write(true, frames...) }

func (f File) write(earlier bool, frames ...metrics.Frame) error {
	file, err := os.OpenFile(f.path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	var disk unix.Statfs_t
	if unix.Fstatfs(int(file.Fd()), &disk) == nil && disk.Blocks > 0 && disk.Bavail*uint64(disk.Bsize) < reserve {
		return errNoRoom
	}
	s := scratches.Get().(*scratch)
	defer scratches.Put(s)
	for _, frame := range frames {
		for tier, t := range f.tiers {
			offset, at := f.offset(tier, frame.At), frame.At-frame.At%t.Step
			used := s.read(file, offset, false)
			if used && (tier == 0 && s.frame.At == at || earlier && s.frame.At > at) {
				break // no moment counts twice
			}
			if !used || s.frame.At != at {
				s.frame = metrics.Frame{At: at, Subjects: s.frame.Subjects[:0]}
			}
			s.frame.Merge(frame)
			if _, err := file.WriteAt(Append(s.slot[:0], s.frame), offset); err != nil {
				return err
			}
		}
	}
	return nil
}

// Each tells the frames of a tier from one time up to another, in no order. A file without that tier uses its coarsest.
// A frame is valid only during the call.
func (f File) Each(tier int, from, to int64, tell func(metrics.Frame)) {
	file, err := os.Open(f.path)
	if err != nil {
		return // it has no figures
	}
	defer file.Close()
	s := scratches.Get().(*scratch)
	defer scratches.Put(s)
	tier, from = min(tier, len(f.tiers)-1), max(from, 0)
	t := f.tiers[tier]
	_ = unix.Fadvise(int(file.Fd()), f.offset(tier, 0), t.Slots*slotSize, unix.FADV_WILLNEED) // saves a spinning disk one seek for each slot
	for i := range min((to-from)/t.Step+1, t.Slots) {
		if s.read(file, f.offset(tier, from+i*t.Step), f.NodeOnly) && s.frame.At >= from && s.frame.At < to {
			tell(s.frame)
		}
	}
}
