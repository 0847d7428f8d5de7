package sim

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/change/rules"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// operator issues random commands in a generated cluster.
type operator struct {
	rehearsals *rand.Rand // nil until the cluster is formed
	committed  []*state.Command
	backup     *state.State
}

// reports are the commands by which daemons state facts or act on them. A false one could break any invariant, so
// random ones are only rehearsed. The operator issues all other kinds.
var reports = strings.Fields(`Join Lost Left Watched Begin Result Results Expire SetUnwatched SetFaults Delivered
	FenceEnd Wake Woken Unfence Unfenced TakeOver FenceTested Survived Recovered OrderRuns RunEnded StepRoll ReportRoll
	Unapplied Repair`)

// drawCommands adds the operator's commands to the faults. A run has only some kinds, so that those meet more often.
func drawCommands(rng *rand.Rand, nodes int, during time.Duration, faults []Fault) []Fault {
	bag := lists.Filter(commandKinds, func(kind string) bool { return !slices.Contains(reports, kind) && rng.IntN(2) == 0 })
	bag = append(bag, "Leave", "SetNode", "SetResource")
	pause := int64(pick(rng, time.Second, 2*time.Second, 6*time.Second))
	for at := time.Duration(rng.Int64N(pause)); at < during; at += time.Duration(rng.Int64N(pause)) {
		f := Fault{At: at, Kind: "command", What: pick(rng, bag...) + pick(rng, "", " -F"), Node: 1 + rng.IntN(nodes), With: 1}
		f.For = min(time.Second+time.Duration(rng.Int64N(int64(10*time.Second))), during-at)
		faults = append(faults, f)
	}
	return faults
}

// issue draws a command on a node, and proposes it unless the API or a safety rule refuses it.
func (w *world) issue(f Fault, h *host) {
	d := h.daemon
	if d == nil || h.frozen.After(w.now) {
		return
	}
	kind, _, force := strings.Cut(f.What, " ")
	r := request{drawer: w.newDrawer(rand.New(rand.NewPCG(w.opts.Seed, uint64(f.At))), d.state), on: d, lasts: f.For}
	r.Command, r.intent = r.command(kind), guard.Intent{Verb: guard.Record, Force: force}
	r.By, r.Log = "operator", d.view.Format
	if !r.complete() || !r.allowed() {
		return
	}
	if r.intent.Verb != guard.Record {
		w.concernAll(f.For)
		w.after(f.For, func() {
			if r.IntN(2) == 0 {
				w.undoSettings()
			}
		})
	}
	if r.carry != nil {
		r.carry()
		return
	}
	d.propose(r.Command, 0, func(reply) {})
}

// allowed has the safety rules judge a request, as the API does. Their queries to the nodes stay unanswered.
func (r *request) allowed() bool {
	d, from := r.on, r.s
	if !guard.Judges(rules.All, r.intent.Verb) {
		return true
	}
	world := preview.World{Cluster: clusterOf(d.node.View()), Now: d.clock().Add(d.node.View().ClockOffset(d.clock()))}
	r.At = world.Now.UnixMilli()
	to, accepted := r.w.imagine(from, r.Command)
	if !accepted {
		return false
	}
	p := &preview.Preview{World: world, From: from, To: to}
	if r.intent.Verb.In(guard.Placing) {
		var err error
		if p, err = world.Between(from, to); err != nil {
			r.w.violate("I50", "cannot compute a plan for a command: %v", err)
			return false
		}
	}
	hearing := guard.Open(rules.All, &guard.Case{Intent: r.intent, Preview: p, Command: r.Command})
	hearing.Round(nil)
	refusal := hearing.Verdict().Refusal(false)
	if refusal != nil {
		r.w.log(d.h.name, "refuses the command: %v", refusal)
		r.w.stats.Refusals++
	}
	return refusal == nil
}

// concernAll records that an operator may stop or move any service.
func (w *world) concernAll(during time.Duration) {
	for _, rsc := range single {
		w.concern(rsc, during)
	}
}

// undoCommands take back what operators have set.
func (w *world) undoCommands() (undo []state.Command) {
	s := w.truth.state
	if !w.opts.Generate {
		return nil
	}
	if s.Shutdown.UnderWay() {
		undo = append(undo, state.Command{SetShutdown: &state.SetShutdown{Cancel: true}})
	}
	if s.Settings.Cluster.Maintenance {
		undo = append(undo, state.Command{SetCluster: &state.SetCluster{Maintenance: new(false)}})
	}
	for _, name := range mapkeys.Sorted(s.Settings.Nodes) {
		set := &state.SetNode{Node: name, Maintenance: new(false)}
		if !s.Roll.Holds(name) && !s.Roll.NeedsEmpty(name) {
			set.Standby, set.StandbyReboot = new(false), new(false)
		}
		if s.Nodes[name] != nil && (set.Standby != nil || s.Settings.Nodes[name].Maintenance) {
			undo = append(undo, state.Command{SetNode: set})
		}
	}
	for _, name := range mapkeys.Sorted(s.Settings.Resources) {
		if find(s.Config.Policy, name) != nil {
			undo = append(undo, state.Command{SetResource: &state.SetResource{Resource: name, TargetRole: new(""), Maintenance: new(""), Managed: new("")}})
		}
	}
	for _, rule := range s.Settings.Rules {
		if !strings.HasPrefix(rule.ID, "roll-") || !s.ServiceRoll.Open() {
			undo = append(undo, state.Command{ClearRules: &state.ClearRules{Resource: rule.Resource, ID: rule.ID}})
		}
	}
	for _, name := range mapkeys.Sorted(s.Settings.Moves) {
		if s.Settings.Moves[name].By == "operator" {
			undo = append(undo, state.Command{EndMove: &state.EndMove{Resource: name, At: s.Settings.Moves[name].At}})
		}
	}
	return undo
}

func (w *world) undoSettings() {
	for _, c := range w.undoCommands() {
		w.concernAll(0)
		w.operate(c)
	}
}

// keepUndoing runs after the faults, because a command may still be on its way to the log.
func (w *world) keepUndoing() {
	w.undoSettings()
	w.after(time.Second, w.keepUndoing)
}

// followShutdown is a daemon's part in a stop of the whole cluster. An operator starts it again soon afterwards.
func (d *daemon) followShutdown() {
	h, s := d.h, cmp.Or(d.state.Shutdown, &state.Shutdown{Over: true})
	switch {
	case s.Ends(h.name, d.inc):
		h.w.after(time.Second, func() { // the other daemons learn of the stop meanwhile
			if h.daemon == d {
				h.w.rolls.inject(Fault{Kind: "restart", For: 3 * time.Second, Node: h.w.number(h), With: 1})
			}
		})
	case s.UnderWay() && d.joined() && s.Ready[h.name] != d.inc && d.view.Quorum:
		h.endCommands()
		d.propose(state.Command{By: h.name, SetShutdown: &state.SetShutdown{Ready: h.name, Incarnation: d.inc}}, 0, func(reply) {})
	}
}
