package sim

import (
	"bytes"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/executor"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/policy"
)

// truth records what really happened, independently of any node's view, and checks the
// invariants against it.
type truth struct {
	single  []string           // resources that may run once, deleted ones too
	last    map[string]*host   // where each was last started
	leaders map[uint64]core.ID // by term
	log     map[uint64]core.Entry
	state   *state.State      // after the highest entry that anyone has applied
	acked   uint64            // highest entry that was acknowledged to anyone
	known   map[uint64]uint64 // the same when each term began
	orders  map[uint64]uint64 // highest term by which a daemon was ordered, by incarnation and host

	fencedFor   map[string]bootOf // by resource that could not be stopped: the boot that was fenced for it
	twice       time.Time         // until then two resources are the same as web
	works       map[string]bool   // operations after which the fence device worked
	devices     map[string]bool   // by node, whether the fence device worked there when the log last heard of it
	maintenance uint64            // the entry since which the cluster is in maintenance; 0: it is not
	exposed     uint64            // the entry since which no fence device works; 0: one does
	proven      map[string]string // the parameters with which the fence device has worked, and not failed since
	view        core.View         // of the latest leader
	waits       map[string]waits  // by service
	outage      outage
	concerned   map[string]time.Time // until when something happens to a resource that is reason to stop it
}

func newTruth() truth {
	return truth{
		single: slices.Clone(single), concerned: map[string]time.Time{}, works: map[string]bool{}, devices: map[string]bool{}, fencedFor: map[string]bootOf{}, last: map[string]*host{}, leaders: map[uint64]core.ID{}, log: map[uint64]core.Entry{}, state: state.New(),
		orders: map[uint64]uint64{}, known: map[uint64]uint64{}, waits: map[string]waits{},
	}
}

// look is I1: what may run once runs once.
func (t *truth) look(w *world) {
	w.lookAtRoles()
	w.lookAtTicket()
	for _, rsc := range t.single {
		if rsc == thing(twin) && !w.now.After(t.twice) {
			continue
		}
		var on *host
		for _, h := range append(slices.Clip(w.hosts), w.originals...) {
			if !h.up || h.agent.State(rsc) == fake.Stopped || !w.writes(h) || rsc == thing(twin) && t.stuckTwin(h) {
				continue
			}
			if on != nil {
				w.violate("I1", "%s is active on %s and %s", rsc, on.name, h.name)
			}
			on = h
		}
	}
}

// stuckTwin says whether what runs on a host is the second resource for web, whose failed stop the log
// reports. The operator asked for that copy, and nothing tells the cluster that it is the same as web.
func (t *truth) stuckTwin(h *host) bool {
	n := t.state.Nodes[h.name]
	return n != nil && n.Failures[twin+"#stop_0"].Count > 0
}

// started counts recoveries: a start elsewhere than before.
func (t *truth) started(h *host, rsc string) {
	if old := t.last[rsc]; old != nil && old != h {
		h.w.stats.Moves++
	}
	t.last[rsc] = h
}

// leads is the first half of I4: one leader in each term.
func (t *truth) leads(d *daemon) {
	if !d.view.Leading {
		return
	}
	if d.view.Term >= t.view.Term {
		t.view = d.view
	}
	old, known := t.leaders[d.view.Term]
	if known && old != d.h.id {
		d.h.w.violate("I4", "term %d has two leaders, %d and %d", d.view.Term, old, d.h.id)
	}
	if !known {
		d.h.w.stats.Leaders++
		t.known[d.view.Term] = t.acked
		d.h.w.log(d.h.name, "leads in term %d", d.view.Term)
	}
	t.leaders[d.view.Term] = d.h.id
}

// agrees is the second half of I4, logs agree; by that also I2, for what was
// acknowledged is in the log. It reports whether somebody has applied the entry before.
func (t *truth) agrees(d *daemon, e core.Entry) bool {
	old, known := t.log[e.Index]
	if !known {
		t.log[e.Index] = e
		d.h.w.stats.Entries++
	} else if old.Term != e.Term || !bytes.Equal(old.Data, e.Data) {
		d.h.w.violate("I4", "%s applied a log entry at index %d that differs from the entry previously applied at that index", d.h.name, e.Index)
	}
	return known
}

// applied checks a command. I5 is that a deposed controller decides nothing any
// more, and I3 looks at what is ordered.
func (t *truth) applied(d *daemon, e core.Entry, next *state.State, out state.Outcome) {
	if t.agrees(d, e) {
		return
	}
	w, before := d.h.w, t.state
	t.state = next
	if w.trace != nil {
		verdict := "ok"
		if out.Refused != nil {
			verdict = "refused: " + out.Refused.Text
		}
		w.log("log", "%d: %.200s: %s", e.Index, readable(e.Data), verdict)
	}
	if exposed := !t.protected(out.Command, before, next); !exposed {
		t.exposed = 0
	} else if t.exposed == 0 {
		t.exposed = e.Index
	}
	t.checkCommand(w, before, e, out)
	if w.opts.Generate {
		w.rehearse(next, out.Command)
	}
	w.jobTruth.applied(w, before, next)
	w.checkJobOrders(d, before, next, out.Command)
	w.rollApplied(before, next, out.Command)
	w.rolloutApplied(d, before, next, out)
	w.ticketApplied(d, before, next, out)
	for _, id := range out.Ops {
		t.recovers(w, next, next.Pending[id])
		t.interrupts(w, next.Pending[id])
		t.avoidsUnfit(w, next, next.Pending[id], out.Command.Begin)
	}
}

// readable returns an entry as plain JSON.
func readable(data []byte) []byte {
	if c, err := state.DecodeCommand(data); err == nil {
		data, _ = c.Encode() // it came from JSON
	}
	return data
}

// checkCommand checks a command that the log has accepted.
func (t *truth) checkCommand(w *world, before *state.State, e core.Entry, out state.Outcome) {
	if c := out.Command; c != nil {
		if c.Term != 0 && c.Term != e.Term {
			w.violate("I5", "a decision made in Raft term %d took effect in term %d: %.200s", c.Term, e.Term, readable(e.Data))
		}
		t.checkClock(w, c)
		if c.FenceBegin != nil {
			t.checkFenceOrder(w, before, c.FenceBegin)
			t.checkColdStart(w, before, c)
		}
		if c.Begin != nil {
			t.begins(w, c.Begin, out)
		}
		if c.SetCluster != nil && c.SetCluster.Maintenance != nil {
			t.maintenance = 0
			if *c.SetCluster.Maintenance {
				t.maintenance = e.Index
			}
		}
		if c.Cleanup != nil && c.Term == 0 { // a person has seen what happened
			clear(t.fencedFor)
		}
	}
}

// controls checks I2 for controllers: a new controller knows every entry that was acknowledged
// before its term.
func (t *truth) controls(d *daemon) {
	if before := t.known[d.leading]; d.state.Index < before {
		d.h.w.violate("I2", "%s became the controller at log index %d, although index %d was acknowledged before its election", d.h.name, d.state.Index, before)
	}
}

// recovers is I3: nothing starts that may still run on a node which is not
// confirmed off.
func (t *truth) recovers(w *world, s *state.State, op *state.Operation) {
	if op.Action.Task != policy.TaskStart || !slices.Contains(t.single, op.Action.HistoryID) {
		return
	}
	for _, name := range mapkeys.Sorted(s.Nodes) {
		n := s.Nodes[name]
		h := n.History[op.Action.HistoryID]
		if name != op.Node && n.Phase == state.PhaseLost && h != nil && executor.Running(op.Action.HistoryID, h) {
			w.violate("I3", "%s is scheduled to start on %s, but was running on the lost node %s, which is not confirmed off", op.Action.Resource, op.Node, name)
		}
	}
}

// ordered is I5: no daemon takes an order of a lower term than it has taken.
func (t *truth) ordered(d *daemon, op *state.Operation) {
	key := uint64(d.h.id)<<32 | d.inc
	if op.Term < t.orders[key] {
		d.h.w.violate("I5", "%s accepted a command from Raft term %d after a command from the later term %d", d.h.name, op.Term, t.orders[key])
	}
	t.orders[key] = op.Term
}

// checkFencing checks I7: a node is fenced only for a fault or on request; and I9: a node that has
// heard a later boot of the target does not switch that boot off.
func (t *truth) checkFencing(w *world, s *fenceOp, target *host, seen uint64) {
	if !target.up {
		return
	}
	w.stats.Fencings++
	t.checkCause(w, s, target)
	if target.boot > s.Fencing.Boot && seen > s.Fencing.Boot && !w.opts.Disks {
		w.violate("I9", "%s fenced %s (boot number %d) on an outdated request for boot number %d, although it had already seen boot number %d", s.d.h.name, target.name, target.boot, s.Fencing.Boot, seen)
	}
}

// checkCause checks I7 alone.
func (t *truth) checkCause(w *world, s *fenceOp, target *host) {
	// With two voters or fewer, a failure of the fencing node's own links also justifies it.
	pair := s.Takeover || w.opts.voters() == 2 || s.d.view.Voters() <= 2
	if either := pair && !w.now.After(s.d.h.cutOff); w.now.After(target.blamed) && !either && s.Fencing.Requested == "" {
		w.violate("I7", "the healthy node %s was fenced by %s: %s", target.name, s.d.h.name, s.Fencing.Reason)
	}
}
