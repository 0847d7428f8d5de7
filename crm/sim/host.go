package sim

import (
	"errors"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/executor"
	"github.com/holdfast-ha/holdfast/crm/state"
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

	witness bool // it runs the membership, and nothing else of the daemon

	up         bool
	broken     bool          // nothing can switch it on
	crashAfter int           // it loses power when it has applied so many entries more
	outage     time.Duration // for so long
	boot       uint64
	starts     uint64 // of the daemon, in all boots
	disk       disk
	notes      map[string]state.Fencing // fencing notes on the disk, by target
	agent      *fake.Agent
	open       []*fake.Operation // under way
	runs       executor.Runs     // since it was switched on
	daemon     *daemon
	frozen     time.Time // the daemon does nothing before that
	skew       time.Duration
	drift      int64             // parts per million
	blamed     time.Time         // a fault gives reason to fence it until then
	emptied    time.Time         // a person wants nothing to run there until then
	cutOff     time.Time         // its links gave it reason to fence the other one of two voters until then
	gone       error             // the daemon stopped for good
	feeds      int               // how often its watchdog was fed
	unfencing  bool              // its kernel has an "on" for it under way
	format     uint64            // of the log that its program knows; 0: ours
	leaving    bool              // it is to be drained and let go
	ran        map[string]uint64 // per resource, the last boot in which it was active there
	unstopped  map[string]uint64 // per resource whose last stop has failed, the boot of that
	edition    int               // how many machines have had this name before
	lacking    []string          // resources whose secret it has lost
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
	h.runs = executor.Runs{}
	for rsc := range h.w.stuck {
		h.misbehave(rsc, agents.Stop, unstoppable)
	}
	h.boot++
	h.w.log(h.name, "boots (%d)", h.boot)
	h.startDaemon()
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
	h.blamed = later(h.blamed, w.now.Add(h.outage+faultGrace))
	w.after(w.between(0, 3*time.Millisecond), func() {
		h.broken = true
		h.stop("its power fails with an entry")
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
	h.disk.hang = time.Time{}
}

// endDaemon ends the daemon and nothing else.
func (h *host) endDaemon() {
	if h.daemon != nil {
		h.daemon = nil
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
