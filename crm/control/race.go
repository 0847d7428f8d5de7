package control

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// headStart is how long the less important side of a race waits: longer than two
// nodes can differ in when they miss each other, and than most devices take.
const headStart = 2 * time.Second

// RaceDelay is how long one of two nodes that have lost contact waits before it fences the
// other, so that they rarely fence each other. The node with the more important resources
// (by priority, then by number) does not wait. On a tie the first by name does not wait;
// with random delays both would often fence at once.
//
// If there are further members, a node that hears none of them is probably the one that is
// cut off, and waits longest. A node that hears all of them does not wait.
func RaceDelay(s *state.State, now time.Time, self, peer string, members map[string]Presence) time.Duration {
	switch heard, others := otherMembers(s, self, peer, members); {
	case others > 0 && heard == 0:
		return 2 * headStart
	case others > 0 && heard == others:
		return 0
	}
	delay, resources := importance(s, now, self, peer)
	peerDelay, peerResources := importance(s, now, peer, self)
	if cmp.Or(cmp.Compare(delay, peerDelay), cmp.Compare(resources, peerResources), strings.Compare(peer, self)) > 0 {
		return 0
	}
	return headStart
}

// otherMembers is how many members there are beside the two, and how many of them this node
// hears.
func otherMembers(s *state.State, self, peer string, members map[string]Presence) (heard, others int) {
	for name, n := range s.Nodes {
		if name == self || name == peer || n.Phase != state.PhaseMember {
			continue
		}
		others++
		if members[name].Up {
			heard++
		}
	}
	return heard, others
}

// importance is what a node has running: the delay that the policy gives to its
// fencing, in milliseconds, and the number of its resources.
func importance(s *state.State, now time.Time, name, other string) (delay int64, resources int) {
	n := s.Nodes[name]
	if n == nil {
		return 0, 0
	}
	lost, trial := *n, *s
	lost.Phase = state.PhaseLost
	trial.Nodes = map[string]*state.Node{name: &lost}
	if o := s.Nodes[other]; o != nil { // it may vote and not have joined yet
		trial.Nodes[other] = o
	}
	c := *s.Config.Policy
	pair := policy.Pair{Name: "priority-fencing-delay", Value: strconv.Itoa(int(headStart / time.Second))}
	c.Options = append([]policy.NVSet{{ID: "race", Score: "INFINITY", Pairs: []policy.Pair{pair}}}, c.Options...)
	trial.Config.Policy = &c
	d, err := decide.Decide(&trial, now, other, true)
	if err != nil {
		return 0, 0
	}
	for _, a := range d.Plan.Actions {
		if a.Kind == policy.FenceAction && a.Node == name {
			delay = a.FenceDelayMS
		}
	}
	for _, p := range d.Plan.Current {
		if p.Node == name && p.Role != policy.RoleStopped {
			resources++
		}
	}
	return delay, resources
}
