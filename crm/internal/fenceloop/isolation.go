package fenceloop

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// isolationPeriod is how often a node checks whether it has to stop resources by itself.
const isolationPeriod = 500 * time.Millisecond

// isolation is the state of that check.
type isolation struct {
	timer    control.IsolationTimer
	stopping bool // the check is suspended meanwhile
}

// checkIsolation stops resources without an order in two situations.
//
// This boot was fenced and still runs, because the device only cut it off from its disks.
// Everything is stopped, or an address would be up twice. That is repeated at each check,
// to catch starts that were under way.
//
// This node has had no majority for the failure timeout. The no-quorum-policy says what
// is stopped.
func (l *Loop) checkIsolation() {
	l.sleep(isolationPeriod, l.checkIsolation)
	s, v := l.in.State, l.in.View
	n := s.Nodes[l.self]
	switch {
	case l.isolation.stopping:
	case n != nil && n.Fenced && n.Phase == state.PhaseDown && n.Boot == v.Boot:
		l.isolation.stopping = true
		l.request(StopAll{}, func(Done) { l.isolation = isolation{} })
	case l.isolation.timer.Lasts(l.in.Now, !hasMajority(v) && Joined(n, v), s.Index, l.in.FailureTimeout):
		l.isolation.stopping = true
		l.log(Warn, "no majority: ending what the no-quorum-policy wants ended", "for", l.in.FailureTimeout)
		l.stopIsolated(s)
	}
}

// stopIsolated runs stops and demotes in rounds; the actions of a round are independent
// of each other. Results go into a private copy of the state. The resource executor
// reports them to the log when there is a majority again.
func (l *Loop) stopIsolated(private *state.State) {
	if !StillIsolated(l.in.State, l.in.View, private.Index) {
		l.isolation = isolation{}
		return
	}
	actions, err := control.Isolated(private, l.in.Now, l.self)
	if err != nil {
		l.log(Error, "no decision without a majority", "error", err)
	}
	running := len(actions)
	if running == 0 {
		l.sleep(isolationPeriod, func() { l.stopIsolated(private) })
	}
	for _, a := range actions {
		l.request(StopResource{a, private.Index}, func(d Done) {
			private = state.Ended(private, l.self, a, d.Err == nil, l.in.Now.UnixMilli())
			if running--; running == 0 {
				l.stopIsolated(private)
			}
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
