package sim

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/executor"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/boot"
	"github.com/holdfast-ha/holdfast/internal/times"
	"github.com/holdfast-ha/holdfast/membership/core"
)

var errDisk = errors.New("input/output error")

// host is one machine. Its disk survives a power loss, and its resources survive a restart of
// the daemon.
type host struct {
	w    *world
	name string
	id   core.ID
	self core.Peer
	seed *core.Roster

	witness  bool // it runs the membership, and nothing else of the daemon
	observer bool // it never votes

	up         bool
	broken     bool          // nothing can switch it on
	crashAfter int           // it loses power when it has applied so many entries more
	outage     time.Duration // for so long
	boot       uint64
	booted     time.Time
	identity   boot.Identity // of the running system
	recorded   boot.Identity // on the disk
	marked     bool          // the run directory has the mark of the recorded boot
	stalled    time.Duration // it alone has had no streams; see watchStalls
	duplicated time.Duration // it has kept a second copy; see watchDuplicates
	misheld    time.Duration // see watchAddress
	borrowedIn uint64        // the boot whose standalone resources are yet to be handed back
	starts     uint64        // of the daemon, in all boots
	disk       disk
	notes      map[string]state.Fencing // fencing notes on the disk, by target
	agent      *fake.Agent
	open       []*fake.Operation   // under way
	runs       executor.Runs       // since it was switched on
	processes  map[uint64]*attempt // of jobs, by token
	order      *rollOrder          // the latest one of a roll, in this boot
	rebooting  bool                // for a roll
	stopping   bool                // that reboot has come to the daemon
	loaded     release             // by the running proxy
	daemon     *daemon
	silent     time.Time // when the last daemon ended
	frozen     time.Time // the daemon does nothing before that
	hiccup     time.Time // when the last short pause or restart ends
	skew       time.Duration
	drift      int64     // parts per million
	blamed     time.Time // a fault gives reason to fence it until then
	emptied    time.Time // a person wants nothing to run there until then
	cutOff     time.Time // its links gave it reason to fence the other one of two voters until then
	gone       error     // the daemon stopped for good
	feeds      int       // how often its watchdog was fed
	armed      uint64    // the boot in which its watchdog was last fed
	sbd        []sbdDisk
	unfencing  bool              // its kernel has an "on" for it under way
	format     uint64            // of the log that its program knows; 0: ours
	leaving    bool              // it is to be drained and let go
	ran        map[string]uint64 // per resource, the last boot in which it was active there
	unstopped  map[string]uint64 // per resource whose last stop has failed, the boot of that
	edition    int               // how many machines have had this name before
	lacking    []string          // resources whose secret it has lost
	faults     int               // that affect it now
	unplugged  int               // faults that have pulled its cable
	reverted   bool              // its disk was replaced by an old copy
	voice      *core.Voice       // of a daemon that is reading its log
}

// clock is what a host's own clock shows.
func (h *host) clock() time.Time {
	e := h.w.elapsed()
	return h.w.now.Add(h.skew + time.Duration(int64(e)/1_000_000*h.drift))
}

// start switches a machine on.
func (h *host) start() {
	if h.up || h.gone != nil {
		return
	}
	h.up, h.agent, h.open, h.unfencing = true, fake.New(), nil, false
	h.runs, h.processes = executor.Runs{}, map[uint64]*attempt{}
	for rsc := range h.w.stuck {
		h.misbehave(rsc, agents.Stop, unstoppable)
	}
	h.identity, h.marked, h.booted = boot.Identity{Kernel: fmt.Sprint(h.w.order), Init: fmt.Sprint(h.w.order)}, false, h.w.now
	if h.w.opts.Seed%2 == 0 { // a container
		h.identity.Kernel = "shared"
	}
	h.countBoot()
	h.w.log(h.name, "boots (%d)", h.boot)
	h.startDaemon()
}

// countBoot raises the boot number if the daemon that is starting finds that the machine has rebooted.
func (h *host) countBoot() {
	if h.boot == 0 || boot.Rebooted(h.recorded, h.identity, h.marked) || h.w.opts.mutant.trustsMark && !h.marked {
		h.boot++
	}
	h.recorded, h.marked = h.identity, true
}

// countEntry counts applied entries for a scheduled power loss. The power fails just after the entry,
// before or after its proposer gets the answer.
func (h *host) countEntry() {
	if h.crashAfter == 0 {
		return
	}
	if h.crashAfter--; h.crashAfter > 0 {
		return
	}
	w := h.w
	h.blamed = times.Later(h.blamed, w.now.Add(h.outage+w.grace()))
	w.after(w.between(0, 3*time.Millisecond), func() {
		h.broken = true
		h.stop("its power fails while it applies a log entry")
		w.after(h.outage, func() {
			h.broken = false
			h.start()
		})
	})
}

// stop takes its power away.
func (h *host) stop(why string) {
	if !h.up {
		return
	}
	h.w.log(h.name, "is off: %s", why)
	h.endDaemon()
	h.up, h.agent, h.open, h.frozen = false, nil, nil, time.Time{}
	h.disk.hang, h.processes, h.order, h.rebooting, h.stopping = time.Time{}, nil, nil, false, false
}

// endDaemon ends the daemon and nothing else.
func (h *host) endDaemon() {
	h.voice = nil
	if h.daemon != nil {
		h.daemon, h.silent = nil, h.w.now
		h.disk.tear(h.w)
	}
}

// restartDaemon ends the daemon, what its agents were doing, and nothing else.
func (h *host) restartDaemon(pause time.Duration) {
	if !h.up {
		return
	}
	h.endDaemon()
	boot := h.boot
	h.w.after(pause, func() {
		if h.up && h.boot == boot && h.daemon == nil && h.gone == nil {
			h.endOrphans()
			h.countBoot()
			h.startDaemon()
		}
	})
}

// endOrphans is what a new daemon does with the calls that the old one left under
// way: they end, and nobody knows how far they got.
func (h *host) endOrphans() {
	for _, op := range h.open {
		if h.w.rng.IntN(2) == 0 {
			op.End(h.w.now)
		} else {
			op.Abandon(h.w.now, agents.Cancelled)
		}
	}
	h.open = nil
	h.w.truth.look(h.w)
}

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
	files   fileDisk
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

// reread fails for a snapshot that a later one has replaced, and while the disk is in trouble.
func (k *disk) reread(e core.ReadSnapshot) core.SnapshotRead {
	if s := k.stored.Snapshot; s.GetMetadata().GetIndex() == e.Index && k.slow == 0 {
		return core.SnapshotRead{Index: e.Index, Data: s.GetData()}
	}
	return core.SnapshotRead{Index: e.Index, Err: errDisk}
}

// read returns a copy, so that a running daemon shares nothing with the disk.
func (k *disk) read() core.Stored {
	s := k.stored
	s.Entries = slices.Clone(s.Entries)
	return s
}
