package sim

import (
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/holdfast-ha/holdfast/membership/core"
)

// disk holds a host's log. It does one write after the other, and what is under
// way is lost with the daemon, or half of it is.
type disk struct {
	stored  core.Stored
	hang    time.Time     // it answers nothing before that
	slow    time.Duration // longest time of a write; 0: healthy
	fails   bool          // the next write fails
	full    time.Time     // all writes fail before that
	failed  *daemon       // of which a write has failed: as in storage.Log, none succeeds after that
	pending []core.Persist
}

func (d *daemon) persist(e core.Persist) {
	k := &d.h.disk
	if d.h.w.opts.mutant.dropsHardState {
		e.Write.HardState = nil
	}
	if d.h.w.opts.mutant.early {
		d.after(0, func() { d.step(core.Persisted{Seq: e.Seq}) })
	}
	k.pending = append(k.pending, e)
	if len(k.pending) == 1 {
		d.completeWrite()
	}
}

// completeWrite completes the oldest write after a delay, and not before a hang is over. The writes of a
// frozen daemon also reach the disk.
func (d *daemon) completeWrite() {
	w, k := d.h.w, &d.h.disk
	wait := w.between(100*time.Microsecond, max(k.slow, 2*time.Millisecond)) + max(k.hang.Sub(w.now), 0)
	w.after(wait, func() {
		switch {
		case d.h.daemon != d:
		case k.hang.After(w.now):
			d.completeWrite()
		default:
			e := k.pending[0]
			k.pending = k.pending[1:]
			done := core.Persisted{Seq: e.Seq}
			if k.fails || k.failed == d || k.full.After(w.now) {
				k.fails, k.failed, done.Err = false, d, errDisk
				k.pending = nil
			} else {
				k.write(e.Write)
			}
			if len(k.pending) > 0 {
				d.completeWrite()
			}
			if !w.opts.mutant.early {
				d.run(func() { d.step(done) })
			}
		}
	})
}

// tear is what a crash leaves of the write under way: some of its entries.
func (k *disk) tear(w *world) {
	if len(k.pending) > 0 {
		e := k.pending[0].Write
		if n := len(e.Entries); n > 0 && e.Snapshot == nil {
			k.write(core.Write{Entries: e.Entries[:w.rng.IntN(n+1)]})
		}
	}
	k.pending = nil
}

func (k *disk) write(wr core.Write) {
	s := &k.stored
	if snap := wr.Snapshot; snap != nil {
		index := snap.GetMetadata().GetIndex()
		keep := slices.DeleteFunc(slices.Clone(s.Entries), func(e *raftpb.Entry) bool { return e.GetIndex() <= index })
		if wr.Install {
			keep = nil
		}
		s.Snapshot, s.Entries = snap, keep
	}
	if len(wr.Entries) > 0 {
		first := wr.Entries[0].GetIndex()
		i, _ := slices.BinarySearchFunc(s.Entries, first, func(e *raftpb.Entry, at uint64) int { return int(e.GetIndex()) - int(at) })
		s.Entries = append(slices.Clip(s.Entries[:i]), wr.Entries...)
	}
	if wr.HardState != nil {
		s.HardState = wr.HardState
	}
}

// read returns a copy, so that a running daemon shares nothing with the disk.
func (k *disk) read() core.Stored {
	s := k.stored
	s.Entries = slices.Clone(s.Entries)
	return s
}
