package fenceloop

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/policy"
)

// isolationPeriod is how often a node checks whether it has to stop resources by itself.
const isolationPeriod = 500 * time.Millisecond

// joinGrace is the extra time of a daemon that has inherited resources and has not joined. All daemons may have
// restarted, and may read their logs for that long.
const joinGrace = 30 * time.Second

// isolation is the state of that check.
type isolation struct {
	timer    control.IsolationTimer
	stopping bool                // the check is suspended meanwhile
	probed   bool                // a fenced boot has looked for its resources
	stops    *control.LocalStops // the current sequence of stops without a majority, or nil
}

// checkIsolation stops resources without an order in two situations.
//
// This boot was fenced and still runs, because the device only cut it off from its disks.
// Everything is stopped, or an address would be up twice. That is repeated at each check,
// to catch starts that were in progress. A node whose disk hangs during its fencing also stops everything.
//
// This node has had no majority for the [IsolationLimit]. The no-quorum-policy says what
// is stopped.
func (l *Loop) checkIsolation() {
	l.sleep(isolationPeriod, l.checkIsolation)
	s, v := l.in.State, l.in.View
	n := s.Nodes[l.self]
	limit := IsolationLimit(v)
	if !Joined(n, v) {
		limit += joinGrace
	}
	l.abandonStops()
	unableToLearn := s.Fencing[l.self] != nil && v.DiskAge >= core.DaemonTimeout // how its fencing has ended
	switch {
	case l.checkLease():
	case l.isolation.stopping:
	case n != nil && n.Fenced && n.Phase == state.PhaseDown && n.Boot == v.Boot, n != nil && unableToLearn:
		l.isolation.stopping = true
		var stop StopAll
		if !l.isolation.probed && n.Incarnation != v.Incarnation {
			stop.Probes = l.probes()
		}
		l.request(stop, func(Done) { l.isolation = isolation{probed: true} })
	case l.isolation.timer.Lasts(l.in.Now, !hasMajority(v) && n != nil && n.Boot == v.Boot && n.Phase != state.PhaseDown, s.Index, limit):
		l.isolation.stopping = true
		l.log(Warn, "no quorum: applying no-quorum-policy to the resources on this node", "for", limit)
		stops := control.NewLocalStops(s, l.self, false)
		stops.IncludeUnprobed(l.in.MayRun(), l.in.Now)
		l.isolation.stops = stops
		l.stopIsolated(stops)
	}
}

// probes look for every resource on this node. A daemon that starts in a fenced boot needs them, because the log has
// forgotten that boot, and the records in the run directory may have been deleted.
func (l *Loop) probes() []policy.Action {
	joined := *l.in.State
	joined.Nodes = maps.Clone(joined.Nodes)
	joined.Nodes[l.self] = &state.Node{Name: l.self, Phase: state.PhaseMember}
	plan, err := policy.Decide(joined.Input(l.in.Now, l.self, true))
	if err != nil {
		l.log(Error, "cannot determine which resources may be running on this fenced node", "error", err)
		return nil
	}
	return slices.DeleteFunc(plan.Actions, func(a policy.Action) bool { return a.Node != l.self || !decide.IsProbe(a) || a.Class == "stonith" })
}

// abandonStops gives up the sequence of stops once there was a majority again: stops in progress may have been
// cancelled, so none follows them. The check resumes without waiting for a slow stop, because unrelated resources
// can start meanwhile, and must stop if the majority is lost again.
func (l *Loop) abandonStops() {
	if stops := l.isolation.stops; stops != nil && !StillIsolated(l.in.State, l.in.View, stops.State().Index) {
		l.isolation = isolation{}
	}
}

// IsolationLimit is how long a node may be without a majority: the failure timeout, but at least a
// second for an election. If the machines of a majority answer, only daemons are slow, and get their time.
func IsolationLimit(v core.View) time.Duration {
	there := 0
	for _, m := range v.Members {
		if m.Voter && (m.State == core.Up || m.Answers) {
			there++
		}
	}
	if 2*there > v.Voters() && v.DiskAge < core.DaemonTimeout { // the others give up a node whose disk hangs
		return max(v.FailureTimeout, core.DaemonTimeout)
	}
	return max(v.FailureTimeout, time.Second)
}

// stopIsolated begins the stops, demotions and notifications that are due, and is called
// again when one has ended. The resource executor reports the results to the log when there
// is a majority again.
func (l *Loop) stopIsolated(stops *control.LocalStops) {
	index := stops.State().Index
	if l.abandonStops(); l.isolation.stops != stops {
		return
	}
	actions, err := stops.Next(l.in.Now)
	if err != nil {
		l.log(Error, "cannot determine which resources to stop after losing quorum", "error", err)
	}
	if !stops.Busy() {
		l.sleep(isolationPeriod, func() { l.stopIsolated(stops) })
	}
	for _, a := range actions {
		l.request(StopResource{a, index}, func(d Done) {
			stops.Ended(a, d.Err == nil, l.in.Now)
			l.stopIsolated(stops)
		})
	}
}

// StillIsolated reports whether a node that began to stop resources at the given log
// index may continue. A new entry shows that there was a majority, and it may have
// ordered something that depends on those resources.
func StillIsolated(s *state.State, v core.View, index uint64) bool {
	return !hasMajority(v) && s.Index == index
}

// hasMajority also holds for a node that has the right to take over. Its resources keep
// running, because the other node fences it before it starts them.
func hasMajority(v core.View) bool { return v.Quorum || v.Right }

// EndsRuns says whether the runs of jobs have to end here now, as resources do: the boot is fenced, or has no majority.
func (l *Loop) EndsRuns() bool {
	if !l.isolation.stopping {
		return false
	}
	s := l.in.State
	policy := strings.ToLower(state.Option(s.Config.Policy, "no-quorum-policy"))
	return policy != "freeze" && policy != "ignore" && !s.InMaintenance() || s.Nodes[l.self] != nil && s.Nodes[l.self].Fenced
}
