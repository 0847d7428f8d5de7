package fenceloop

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// unassignedLimit is how often a node is switched on without an order. As with ordered
// power-ons, a device that has refused so often needs a person.
const unassignedLimit = 10

// acceptUnassigned follows the power-ons that the log can assign to nobody. One of two voters may take
// over while it is to be fenced itself. It is no member then, and only the node that is off can fence it.
func (l *Loop) acceptUnassigned() {
	for _, target := range slices.Sorted(maps.Keys(l.in.State.Waking)) {
		if key := "unassigned " + target; l.isUnassigned(target) && !l.accepted[key] {
			l.accepted[key] = true
			l.followUnassigned(target, 1, func() { delete(l.accepted, key) })
		}
	}
}

// followUnassigned switches the target on at growing intervals, and calls then when that is no longer this node's job.
func (l *Loop) followUnassigned(target string, round int, then func()) {
	if round > unassignedLimit || !l.isUnassigned(target) {
		l.when(func() bool { return !l.isUnassigned(target) }, then)
		return
	}
	l.sleep(fencejob.Backoff(round+1), func() {
		l.lock(l.targets, target, func() {
			next := func() {
				l.targets.unlock(target)
				l.followUnassigned(target, round+1, then)
			}
			if !l.isUnassigned(target) {
				next()
				return
			}
			l.powerOnBlindly(state.Fencing{Target: target, Boot: l.in.State.Waking[target].Boot}, round, next)
		})
	})
}

func (l *Loop) isUnassigned(target string) bool {
	s := l.in.State
	if !l.in.View.Quorum || s.Waking[target] == nil || target == l.self || s.Shutdown.Ends(l.self, l.in.View.Incarnation) {
		return false
	}
	for name := range s.Nodes {
		if s.CanFence(name) {
			return false
		}
	}
	return !s.Config.Policy.IsRemoteNode(l.self)
}
