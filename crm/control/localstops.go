package control

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// LocalStops orders the demotions and stops of a node without quorum, and the notifications
// around them. Results go into a private copy of the state.
//
// Invariant: nothing waits for another node or for the log, since neither answers. So the plan
// is made for this node alone, and followed to its end: a notification leaves no trace in the
// state, and a new plan would ask for it again.
type LocalStops struct {
	state *state.State
	self  string
	all   bool  // stop everything, whatever no-quorum-policy says
	at    int64 // of the last result; results are ordered by it

	plan    []policy.Action
	steps   map[string]step // of the plan's actions, by id
	running int
	tried   map[attempt]bool // whether it succeeded
}

// step is how far an action of the plan has come.
type step int

const (
	stepOpen step = iota
	stepRunning
	stepDone
	stepFailed
)

// attempt is a stop or demotion of a resource. Each is made once.
type attempt struct{ resource, task string }

// NewLocalStops ends what no-quorum-policy wants ended on a node. With all it ends every managed
// resource there, for a daemon that is being stopped.
func NewLocalStops(s *state.State, self string, all bool) *LocalStops {
	l := &LocalStops{self: self, all: all, tried: map[attempt]bool{}}
	private := *s
	private.Pending = nil
	l.state = &private
	// The result of an operation in flight never arrives. It may have started or promoted
	// its resource, and a stop or demotion in flight may have failed.
	for _, id := range mapkeys.Sorted(s.Pending) {
		op := s.Pending[id]
		a := ordered(op)
		if a.Task == policy.TaskMigrateFrom {
			a.Task = policy.TaskStart
		}
		if op.Node == self && (a.Task == policy.TaskStart || a.Task == policy.TaskPromote) {
			l.record(a, true, time.UnixMilli(op.At))
		}
	}
	return l
}

// IncludeUnprobed counts as running what still awaits its probe, if this boot has started it. The log forgets
// a resource on a refresh, and when a daemon restarts during its operation. No probe can be ordered any more,
// and what the resource depends on must not stop under it.
func (l *LocalStops) IncludeUnprobed(mayRun map[string]bool, now time.Time) {
	plan, err := policy.Decide(aloneInput(l.state, now, l.self, l.all))
	if err != nil { // Next returns it
		return
	}
	for _, a := range plan.Actions {
		if l.local(&a) && a.Task == policy.TaskMonitor && a.IntervalMS == 0 && mayRun[decide.HistoryName(a)] {
			a.Task = policy.TaskStart
			l.record(a, true, now)
		}
	}
}

// State is the private copy of the state, with the results so far.
func (l *LocalStops) State() *state.State { return l.state }

// Busy reports whether an action from Next has not ended yet.
func (l *LocalStops) Busy() bool { return l.running > 0 }

// Next returns the actions that may begin now. They are independent of each other and of those
// under way. Call it again after each Ended. If it returns none and none is under way, nothing
// more can be done.
func (l *LocalStops) Next(now time.Time) ([]policy.Action, error) {
	if ready := l.ready(); len(ready) > 0 || l.Busy() {
		return ready, nil
	}
	if err := l.decide(now); err != nil {
		return nil, err
	}
	return l.ready(), nil
}

// Ended takes the result of an action from Next. A failed notification holds nothing back.
func (l *LocalStops) Ended(a policy.Action, ok bool, now time.Time) {
	l.running--
	l.steps[a.ID] = stepDone
	if a.Task == policy.TaskNotify {
		return
	}
	if !ok {
		l.steps[a.ID] = stepFailed
	}
	l.tried[attempt{decide.HistoryName(a), a.Task}] = ok
	l.record(a, ok, now)
}

func (l *LocalStops) record(a policy.Action, ok bool, now time.Time) {
	l.at = max(l.at+1, now.UnixMilli())
	l.state = state.Ended(l.state, l.self, a, ok, l.at)
}

// decide makes a new plan. Actions that are not this node's to take count as done once their
// predecessors are, so the order through them is kept.
func (l *LocalStops) decide(now time.Time) error {
	l.plan, l.steps = nil, map[string]step{}
	plan, err := policy.Decide(aloneInput(l.state, now, l.self, l.all))
	if err != nil || plan.KeepsWithoutQuorum {
		return err
	}
	ends := map[string]bool{} // by id
	for i := range plan.Actions {
		a := &plan.Actions[i]
		if !l.local(a) || a.Task != policy.TaskStop && a.Task != policy.TaskDemote {
			continue
		}
		switch ok, tried := l.tried[attempt{decide.HistoryName(*a), a.Task}]; {
		case !tried:
			ends[a.ID] = true
		case !ok && a.Task == policy.TaskStop: // what it depends on has to stay
			l.steps[a.ID] = stepFailed
		}
	}
	if len(ends) == 0 {
		return nil
	}
	l.plan = plan.Actions
	l.keepOnly(ends)
	return l.tellOfOthers(now)
}

func (l *LocalStops) local(a *policy.Action) bool {
	return a.Kind == policy.ResourceAction && a.Node == l.self
}

// keepOnly turns all actions into pseudo actions, except the given ones and their notifications.
func (l *LocalStops) keepOnly(ends map[string]bool) {
	tops := decide.TopsOf(l.state.InForce())
	type event struct {
		clone *policy.Resource
		task  string
	}
	announced := map[event]bool{}
	for _, a := range l.plan {
		if ends[a.ID] {
			announced[event{tops[state.BaseName(a.Resource)], a.Task}] = true
		}
	}
	for i := range l.plan {
		a := &l.plan[i]
		_, task, _ := strings.Cut(a.Detail, "-")
		announces := l.local(a) && a.Task == policy.TaskNotify && announced[event{tops[state.BaseName(a.Resource)], task}]
		if !announces && !ends[a.ID] {
			a.Kind = policy.PseudoAction
		}
	}
}

// ready begins the actions whose predecessors are done.
func (l *LocalStops) ready() []policy.Action {
	var out []policy.Action
	undone := map[string]bool{}
	for _, a := range l.plan { // predecessors come first
		if l.steps[a.ID] == stepOpen && !slices.ContainsFunc(a.After, func(id string) bool { return undone[id] }) {
			if a.Kind == policy.PseudoAction {
				l.steps[a.ID] = stepDone
			} else {
				l.steps[a.ID] = stepRunning
				out = append(out, a)
			}
		}
		undone[a.ID] = l.steps[a.ID] != stepDone
	}
	l.running += len(out)
	return out
}
