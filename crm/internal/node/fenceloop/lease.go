package fenceloop

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/builtin/watchdogonly"
	"github.com/holdfast-ha/holdfast/policy"
)

// StopUnleased stops, demotes or notifies a resource, unless the lease is back when the resource's turn comes.
type StopUnleased struct{ Action policy.Action }

// Restart starts the next incarnation of the daemon.
type Restart struct{}

func (StopUnleased) request() {}
func (Restart) request()      {}

// leaseLoss is the reaction to a lost watchdog lease.
type leaseLoss struct {
	stops      *control.LocalStops // nil while the lease holds
	restarting bool
}

// checkLease stops the protected resources of a node that has lost its lease, whatever no-quorum-policy says,
// because the alternative is a reset. It reports whether the check for isolation must wait.
func (l *Loop) checkLease() bool {
	if l.rejoins() {
		return true
	}
	if len(l.unleased()) == 0 {
		l.leaseLoss.stops = nil
		return false
	}
	if byPolicy := l.isolation.stops; l.leaseLoss.stops == nil && (byPolicy == nil || !byPolicy.Busy()) {
		l.log(Warn, "this node has lost its watchdog lease: stopping the resources that require fencing, to avoid a reset")
		l.leaseLoss.stops = control.NewLocalStops(l.in.State, l.self, true)
		l.leaseLoss.stops.IncludeUnprobed(l.in.MayRun(), l.in.Now)
		l.stopUnleased(l.leaseLoss.stops)
	}
	return l.leaseLoss.stops != nil && l.leaseLoss.stops.Busy()
}

func (l *Loop) unleased() map[string]bool {
	if l.in.Unleased == nil {
		return nil
	}
	return l.in.Unleased()
}

// stopUnleased begins the actions that are due, and skips those of resources that are stopped or not protected.
func (l *Loop) stopUnleased(stops *control.LocalStops) {
	if l.leaseLoss.stops != stops {
		return
	}
	protected := l.unleased()
	if len(protected) == 0 {
		l.leaseLoss.stops = nil
		return
	}
	actions, err := stops.Next(l.in.Now)
	if err != nil {
		l.log(Error, "cannot determine which resources to stop after losing the watchdog lease", "error", err)
	}
	for _, a := range actions {
		ended := func(d Done) {
			stops.Ended(a, d.Err == nil, l.in.Now)
			l.stopUnleased(stops)
		}
		if protected[decide.HistoryName(a)] {
			l.request(StopUnleased{a}, ended)
		} else {
			ended(Done{})
		}
	}
}

// rejoins brings back a node that stayed up while its lease expired. The log has forgotten what ran here, and may
// have suspended this daemon's vote. So the daemon stops what is left, and its next incarnation joins.
func (l *Loop) rejoins() bool {
	v := l.in.View
	n := l.in.State.Nodes[l.self]
	if n == nil || n.Boot != v.Boot {
		return false
	}
	restart := func(Done) { l.request(Restart{}, func(Done) {}) }
	switch {
	case l.leaseLoss.restarting:
	case n.Watchdog.Expired && n.Incarnation == v.Incarnation:
		l.leaseLoss.restarting = true
		l.log(Warn, "this node was fenced by the expiry of its watchdog lease: restarting the daemon to rejoin")
		l.request(StopAll{}, restart)
	case n.Watchdog.Lease && (n.Watchdog.Expired || Joined(n, v)) && v.Named(l.self).Rests:
		l.leaseLoss.restarting = true
		restart(Done{})
	}
	return n.Watchdog.Expired
}

// markLeases sets the class of the watchdog devices, once nodes may outlive such a fencing. The promise of any node
// shows that, because a node without a majority may not know the latest promise of its target.
func (d Devices) markLeases(s *state.State, levels []fencing.Level) {
	leases := false
	for _, n := range s.Nodes {
		leases = leases || n.Watchdog.Lease
	}
	for _, level := range levels {
		for i, step := range level.Steps {
			isWatchdog := func(dev fencing.Device) bool { return dev.Name == step.Device && dev.Agent == watchdogonly.Name }
			if leases && step.Class == fencing.Power && slices.ContainsFunc(d.List, isWatchdog) {
				level.Steps[i].Class = fencing.Lease
			}
		}
	}
}
