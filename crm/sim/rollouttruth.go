package sim

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roller"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// rolloutTruth records the stops that plans have announced, and how far broken versions have spread.
type rolloutTruth struct {
	faulted     bool
	planned     map[instance]int  // the number of stops; a turn's plan names dependent resources without a node
	active      time.Time         // of the last plan or operation
	restoring   map[string]bool   // nodes whose proxy must return from a broken or aborted version
	reached     map[string]string // by broken version, its node since the operator's last attempt
	unprotected map[string]bool   // versions that arrived while the proxy ran nowhere
}

type instance struct{ resource, node string }

func newRolloutTruth() rolloutTruth {
	return rolloutTruth{planned: map[instance]int{}, restoring: map[string]bool{}, reached: map[string]string{}, unprotected: map[string]bool{}}
}

func releaseOf(s *state.State) release {
	if len(s.Deliveries.Files) == 0 {
		return release{}
	}
	return release{string(s.Deliveries.Files[0].Content), find(s.Config.Policy, proxy).Params[0].Pairs[0].Value}
}

// rolloutApplied follows an entry of the log.
func (w *world) rolloutApplied(d *daemon, before, next *state.State, out state.Outcome) {
	t, c, r := &w.rollouts, out.Command, next.ServiceRoll
	if !w.opts.Files || c == nil {
		return
	}
	steered := c.SteerRoll != nil && r != nil && c.SteerRoll.Roll == r.ID
	if is := releaseOf(next); is != releaseOf(before) || steered && !c.SteerRoll.Abort {
		clear(t.reached)
		w.noteUnprotected(is.files, is.parameters)
	} else if steered && r.Active() != nil {
		t.restoring[r.Active().Node] = true
	}
	if !t.faulted && changesServices(c) {
		w.notePlannedStops(d, before, next, c)
	}
	for _, id := range out.Ops {
		w.checkPlanned(next.Pending[id])
	}
	if step := c.StepRoll; step != nil && step.Service && step.To != "" {
		if step.To == roll.Running && (before.InMaintenance() || before.Settings.Nodes[step.Nodes[0]].Maintenance) {
			w.violate("I15", "rolling operation %d changed %s during maintenance", r.ID, step.Nodes[0])
		}
		if step.To == roll.Running || w.rng.IntN(4) == 0 {
			w.loseAtStep(step.Nodes[0])
		}
	}
	if before.ServiceRoll.Open() && !r.Open() {
		w.stats.Rollouts++
		w.stats.StoppedRollouts += count(r.Stopped != "")
	}
}

// changesServices reports whether a command has a plan. The steps of a service roll have none: the plan of the
// operator's command must cover them.
func changesServices(c *state.Command) bool {
	if step := c.StepRoll; step != nil {
		return !step.Service && (step.To == roll.Draining || step.To == roll.Checking || step.Stop != "")
	}
	return c.By == "operator" && c.AskRun == nil && c.StopRuns == nil && c.SetJob == nil
}

// notePlannedStops records the stops that the plan of a command names.
func (w *world) notePlannedStops(d *daemon, from, to *state.State, c *state.Command) {
	t, world := &w.rollouts, preview.World{Cluster: clusterOf(w.truth.view), Now: d.clock().Add(d.node.View().ClockOffset(d.clock()))}
	p, err := world.Between(from, to)
	if err != nil {
		w.violate("I42", "cannot compute a plan for the change: %v", err)
		return
	}
	t.active = w.now
	for _, a := range p.Plan.Actions {
		t.planned[instance{state.BaseName(a.Resource), a.Node}] += count(a.Task == policy.TaskStop)
	}
	turns := roller.PlanRollout(from, to, world)
	if c.StartRoll != nil && c.StartRoll.Restart != "" {
		turns = roller.PlanRestart(to, world, c.StartRoll.Spec)
	}
	for _, turn := range turns {
		w.log("", "the rollout plan contains the step %v", turn)
		t.planned[instance{proxy, turn.Node}] += count(slices.Contains(slices.Concat(turn.Restart, turn.Parameters), proxy))
		for _, name := range turn.Stops {
			t.planned[instance{resource: name}] += count(name != proxy)
		}
	}
}

// checkPlanned checks I42: without a fault, only the resources that a plan has named stop or restart.
func (w *world) checkPlanned(op *state.Operation) {
	t, name := &w.rollouts, op.Action.HistoryID
	switch t.active = w.now; {
	case t.faulted || op.Action.Task != policy.TaskStop || op.Class == "stonith":
	case name == proxy && t.restoring[op.Node], name == frontend && len(t.restoring) > 0:
	case t.planned[instance{name, op.Node}] > 0:
		t.planned[instance{name, op.Node}]--
	case t.planned[instance{resource: name}] == 0:
		w.violate("I42", "%s was stopped on %s, although the change plan did not list that stop: %v", name, op.Node, op.Action.Reasons)
	}
}

// expirePlans forgets the plans that have been carried out, so that they excuse no later stop.
func (w *world) expirePlans() {
	t, st := &w.rollouts, w.truth.state
	if w.now.Sub(t.active) > time.Second && len(st.Pending) == 0 && !st.Roll.Working() && !st.ServiceRoll.Open() && !st.RolloutPending() {
		maps.DeleteFunc(t.planned, func(i instance, _ int) bool { return i.resource != "web" || len(st.Jobs.On("")) == 0 }) // its stop waits for jobs
		clear(t.restoring)
	}
}

// checkFileSet checks I43 at both ends of a start or reload: the files are installed, and are of one version.
func (h *host) checkFileSet() {
	if is := h.disk.files.installed; is[0] != is[1] || is[0] == "" {
		h.w.violate("I43", "%s on %s reads the files %q", proxy, h.name, is)
	}
}

func (h *host) filesChanged(before [2]string) {
	h.w.log(h.name, "has the files %q", h.disk.files.installed)
	for i, version := range h.disk.files.installed {
		if version != before[i] {
			h.reachedBy(version)
		}
	}
}

func (w *world) noteUnprotected(versions ...string) {
	for _, version := range versions {
		if !slices.ContainsFunc(w.nodes(), (*host).runsProxy) && w.rollouts.reached[version] == "" {
			w.rollouts.unprotected[version] = true
		}
	}
}

// reachedBy checks I44: each attempt to roll out a broken version to a running service reaches at most one node. A
// version that fails its check reaches none.
func (h *host) reachedBy(version string) {
	w, t := h.w, &h.w.rollouts
	if strings.HasSuffix(version, invalid) {
		w.violate("I44", "%s has installed %s", h.name, version)
	}
	if !strings.HasSuffix(version, broken) || t.unprotected[version] {
		return
	}
	if t.reached[version] = cmp.Or(t.reached[version], h.name); t.reached[version] != h.name {
		w.violate("I44", "the faulty version %s was deployed to both %s and %s", version, t.reached[version], h.name)
	}
}

// settleRollouts checks I45: after the faults, all nodes have the configured files, and all instances use them.
func (w *world) settleRollouts() {
	const limit = 3 * time.Minute
	for end := w.now.Add(limit); w.opts.Files && w.violation == nil && w.whyNotConverged() != ""; w.run(500 * time.Millisecond) {
		if r := cmp.Or(w.truth.state.ServiceRoll, &roll.Roll{}); w.now.After(end) {
			w.violate("I45", "the rollout has not converged %v after the last fault: %s (last roll: %q)", limit, cmp.Or(w.missing(), w.whyNotConverged()), r.Stopped+r.Waits)
		}
	}
}

func (w *world) whyNotConverged() string {
	st, want, eligible := w.truth.state, w.file.proxy.lastGood, 0
	for _, h := range w.nodes() {
		switch k := h.disk.files; {
		case k.installed != [2]string{want.files, want.files}:
			return fmt.Sprintf("node %s has the file contents %q instead of %s", h.name, k.installed, want.files)
		case h.runsProxy() && h.loaded != want:
			return fmt.Sprintf("%s on %s uses %v instead of %v", proxy, h.name, h.loaded, want)
		case len(k.journal) > 0:
			return "the new files on " + h.name + " have been neither confirmed nor rolled back"
		}
		eligible += count(!st.InStandby(h.name) && len(st.DoubtsAbout(h.name)) == 0)
	}
	switch running := len(lists.Filter(w.nodes(), (*host).runsProxy)); {
	case releaseOf(st) != want || st.ServiceRoll.Open() || st.RolloutPending():
		return "the rollout has not finished"
	case running < min(eligible, w.proxyCount()):
		return fmt.Sprintf("%s runs on only %d nodes", proxy, running)
	}
	return ""
}
