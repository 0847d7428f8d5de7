package sim

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roller"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/times"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// rollOrder is what a node runs for a roll, with its file. It outlives the daemon, and not the boot.
type rollOrder struct {
	token uint64
	end   *jobstate.End // nil while it runs
}

// rollDriver is a daemon's two loops of a roll.
type rollDriver struct {
	roller   roller.Roller
	stepping bool
	looked   time.Time
	lookedAt uint64 // the index of the state
	serves   bool   // it has joined
	answered uint64 // the token whose end it has reported
}

func (d *daemon) rollLoop() {
	d.after(d.h.w.between(10*time.Millisecond, 150*time.Millisecond), d.rollLoop)
	d.serveRoll()
	if d.decision == nil {
		d.roller = roller.Roller{}
	} else if !d.stepping && (d.lookedAt != d.state.Index || d.clock().Sub(d.looked) >= roller.LookEvery) {
		d.driveRoll()
	}
}

func (d *daemon) driveRoll() {
	st, world := d.state, preview.World{Cluster: clusterOf(d.node.View()), Now: d.clock()}
	d.looked, d.lookedAt = d.clock(), st.Index
	if d.h.w.opts.mutant.asksOnce {
		st, world = d.h.w.rolls.asFirstSeen(st, world)
	}
	var cmd *state.Command
	if d.roller, cmd = d.roller.Step(st, world, nil); cmd != nil {
		d.h.w.rolls.decided(d, cmd.StepRoll)
		cmd.Term, d.stepping = d.leading, true
		d.propose(*cmd, d.leading, func(reply) { d.stepping = false })
	}
}

// clusterOf has what a roll reads of the membership.
func clusterOf(v core.View) apitypes.Cluster {
	c := apitypes.Cluster{Self: v.SelfName, Leader: v.LeaderName, Quorum: v.Quorum, Voters: v.Voters(), Format: v.Format}
	if v.Right {
		c.Alone = apitypes.AloneReady
	}
	for _, m := range v.Members {
		c.Members = append(c.Members, apitypes.Member{
			Name: m.Name, Voter: m.Voter, Witness: m.Witness, Observer: m.Observer, Rests: m.Voted && !m.Voter && !m.Witness, State: m.State.String(),
			Needed: m.State == core.Up && v.Needs(m.Name), Incarnation: m.Incarnation, CutFrom: m.CutFrom, DiskHangs: m.DiskHangs,
		})
	}
	return c
}

// serveRoll starts and reports this node's command, as the runner does.
func (d *daemon) serveRoll() {
	h := d.h
	d.serves = d.serves || d.joined()
	t := d.state.Roll.Order(h.name, h.boot)
	switch {
	case !d.serves || t == nil:
	case h.order == nil || h.order.token != t.Token:
		h.beginOrder(d.state.Roll, t)
	case h.order.end != nil && d.answered != t.Token:
		d.answered = t.Token
		d.insist(state.Command{By: h.name, ReportRoll: &state.ReportRoll{Report: jobstate.Report{Node: h.name, Incarnation: d.inc, Token: t.Token, End: *h.order.end}}}, func(reply) {})
	}
}

// beginOrder runs a command, which takes up to 5 s, may fail, and may restart the daemon as an upgrade does.
func (h *host) beginOrder(r *roll.Roll, t *roll.Turn) {
	w, o := h.w, &rollOrder{token: t.Token}
	h.order = o
	end, took := jobstate.End{Result: jobstate.OK}, w.between(0, 5*time.Second)
	switch luck := w.rng.IntN(12); {
	case t.Step == roll.Asking && luck > 3:
		end = jobstate.End{Result: jobstate.Failed, Code: 1}
	case t.Step == roll.Asking:
	case luck == 0:
		end = jobstate.End{Result: jobstate.Unstartable, Code: 127}
	case r.Reboots():
		w.rollBegins(h, r, true)
		w.empties(h, 25*time.Second)
		boot := h.boot
		w.after(took, func() { h.rebootWhenLeft(boot, w.now.Add(15*time.Second)) })
		h.rebooting, w.rolls.disrupted, took = true, true, 0
	case luck == 1:
		w.rollBegins(h, r, false)
		end = jobstate.End{Result: jobstate.Failed, Code: 100}
	default:
		w.rollBegins(h, r, true)
		if luck < 6 && !w.opts.faultless() {
			w.after(took/2, func() {
				w.rolls.inject(Fault{Kind: "restart", For: 100 * time.Millisecond, Node: w.number(h), With: 1})
			})
		}
	}
	w.after(took, func() { o.end = &end })
}

// number is that of a host in a fault.
func (w *world) number(h *host) int { return 1 + slices.Index(w.hosts, h) }

// rebootWhenLeft waits for the daemon's stop, as systemd does, up to a limit.
func (h *host) rebootWhenLeft(boot uint64, limit time.Time) {
	w, d := h.w, h.daemon
	if !h.rebooting || h.boot != boot {
		return
	}
	h.stopping = true
	left := d != nil && d.state.Nodes[h.name] != nil && d.state.Nodes[h.name].Phase == state.PhaseDown
	if !left && w.now.Before(limit) {
		w.after(100*time.Millisecond, func() { h.rebootWhenLeft(boot, limit) })
		return
	}
	if left && d.view.Voters() == 2 && d.view.Named(h.name).Voter && w.now.Before(limit) { // it gives its vote back
		d.run(func() { d.suspendVote(control.SuspendVote{Node: h.name, Incarnation: d.inc}) })
		w.after(time.Second, func() { h.rebootWhenLeft(boot, limit) })
		return
	}
	if !w.now.Before(limit) {
		h.blamed = times.Later(h.blamed, w.now.Add(faultGrace))
	}
	h.stop("it reboots")
	w.after(w.between(time.Second, 8*time.Second), func() {
		if !h.broken {
			h.start()
		}
	})
}

// operateRolls is an operator who begins one roll after the other, and gets a stopped one going again.
func (w *world) operateRolls() {
	w.after(w.between(time.Second, 6*time.Second), w.operateRolls)
	r := w.truth.state.Roll
	switch luck := w.rng.IntN(8); {
	case !r.Open() && w.mayStartRoll():
		w.operate(state.Command{StartRoll: w.drawRoll()})
	case r.Open() && w.rolls.over && r.Waits != "" && len(w.truth.state.FenceDoubts) > 0: // it rightly waits until the device is mended
		w.operate(state.Command{SteerRoll: &state.SteerRoll{Roll: r.ID, Abort: true}})
	case !r.Open() || r.Stopped == "":
	case luck == 0 && !w.rolls.over:
		w.operate(state.Command{SteerRoll: &state.SteerRoll{Roll: r.ID, Abort: true}})
	case luck == 1 || w.rolls.over && luck < 4:
		w.operate(state.Command{SteerRoll: &state.SteerRoll{Roll: r.ID, Skip: r.Turns[w.rng.IntN(len(r.Turns))].Node}})
	default:
		w.operate(state.Command{SteerRoll: &state.SteerRoll{Roll: r.ID, Again: luck == 2}})
	}
	for _, t := range cmp.Or(r, &roll.Roll{}).Turns { // what a roll, or too many fencings, have left in standby
		if set := w.truth.state.Settings.Nodes[t.Node]; set.Quarantine != "" || w.rolls.held[t.Node] && (!r.Open() || t.Step.Over()) {
			w.empties(w.host(t.Node), 0)
			w.operate(state.Command{SetNode: &state.SetNode{Node: t.Node, Standby: new(false)}})
		}
	}
}

func (w *world) mayStartRoll() bool {
	return !w.rolls.over && len(w.rolls.held) == 0 && !slices.ContainsFunc(w.hosts, func(h *host) bool { return h.rebooting })
}

func (w *world) drawRoll() *state.StartRoll {
	start := &state.StartRoll{Spec: roll.Spec{Drain: true, AtOnce: 1 + w.rng.IntN(4)/3, Settle: w.between(0, 3*time.Second)}}
	switch luck := w.rng.IntN(6); {
	case luck < 3:
		start.Command, start.Drain = []string{"upgrade"}, luck > 0
	case luck == 3:
		start.IfNeeded = true
	}
	for _, i := range w.rng.Perm(len(w.nodes())) {
		start.Nodes = append(start.Nodes, w.hosts[i].name)
	}
	return start
}

// loseAtStep has one step in six meet a loss, within a moment: of its node, the leader, or any other.
func (w *world) loseAtStep(node string) {
	if w.rolls.over || w.opts.faultless() || w.opts.mutant.asksOnce || w.rng.IntN(6) > 0 {
		return
	}
	h := []*host{w.host(node), cmp.Or(w.leader(), w.host(node)), w.hosts[w.rng.IntN(len(w.hosts))]}[w.rng.IntN(3)]
	f := Fault{Kind: []string{"crash", "restart", "restart", "cut", "freeze"}[w.rng.IntN(5)], Node: w.number(h), With: 1, For: w.between(100*time.Millisecond, 8*time.Second)}
	if f.Kind == "restart" {
		f.For /= 4
	}
	wait := w.between(0, 200*time.Millisecond)
	w.rolls.lossesEnd = times.Later(w.rolls.lossesEnd, w.now.Add(wait+f.For))
	w.after(wait, func() { w.rolls.inject(f) })
}

// endRollLosses lets the last loss at a step pass.
func (w *world) endRollLosses() {
	if w.rolls.over = true; w.opts.Rolls || w.opts.Files {
		w.run(max(w.rolls.lossesEnd.Sub(w.now), 0))
	}
}
