package roller

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

const (
	// Limit is how long a node has to be drained, to boot, or to be well.
	Limit = 15 * time.Minute
	// LookEvery is the longest pause between two steps. Votes and the nodes' answers change without an entry.
	LookEvery = time.Second

	// A wait goes into the log when it has lasted, and a new reason not much more often than people read.
	tellAfter, tellEvery = 2 * time.Second, 10 * time.Second
	maxReason            = 300
)

// Roller is what a leader remembers between two steps. The zero value is that of a new one.
type Roller struct {
	moved uint64    // the roll as it was last seen
	since time.Time // when that was first seen
	well  time.Time // since when the wave is well
	tell  time.Time // from when on a wait is told

	failing   time.Time // since when a turn waits only for a service that fails on an updated node
	runsUntil time.Time // when the next turn of a service roll stops waiting for job runs
}

// look is one look at a roll.
type look struct {
	*Roller
	judge
	r       *roll.Roll
	command *state.Command // to propose instead of a step
}

// HasWork reports cheaply whether [Roller.Step] may have something to do.
func HasWork(st *state.State) bool {
	return st.Roll.Open() || st.ServiceRoll.Open() || st.RolloutPending()
}

// Step returns the command that brings a roll forward, or nil. Its results count only if answers had all that it asked for.
func (m Roller) Step(st *state.State, w preview.World, answers *inquiry.Answers) (Roller, *state.Command) {
	r := st.Roll
	if st.ServiceRoll.Open() {
		r = st.ServiceRoll
	} else if start := NextRollout(st, w); start != nil {
		return Roller{}, &state.Command{By: w.Cluster.Leader, StartRoll: start}
	}
	if !r.Open() || !w.Cluster.Quorum || w.Now.UnixMilli() < r.NotBefore && len(r.In(roll.Queued)) == len(r.Turns) {
		return Roller{}, nil
	}
	if m.moved != r.Moved {
		m = Roller{moved: r.Moved, since: w.Now, tell: w.Now.Add(tellAfter)}
	}
	l := &look{Roller: &m, r: r, judge: judge{World: w, st: st, spec: r.Spec, answers: answers}}
	next := l.next
	if r.OfServices() {
		next = l.nextOfServices
	}
	step := next()
	if step.Service = r.OfServices(); l.command != nil {
		l.command.By, l.command.Weighed = r.Author(), st.Index
		return m, l.command
	}
	step.Seen, step.Stop, step.Waits = st.Index, plain.Line(step.Stop, maxReason), plain.Line(step.Waits, maxReason)
	if step.To == "" && step.Stop == "" {
		if step.Waits == r.Waits || step.Waits != "" && w.Now.Before(m.tell) {
			return m, nil
		}
		m.tell = w.Now.Add(tellEvery)
	}
	cmd := &state.Command{By: r.Author(), StepRoll: &step}
	if step.To == roll.Draining {
		cmd.Weighed = st.Index
	}
	return m, cmd
}

func advance(to roll.Step, nodes ...string) state.StepRoll {
	return state.StepRoll{To: to, Nodes: nodes}
}

func fail(why string, nodes ...string) state.StepRoll { return state.StepRoll{Stop: why, Nodes: nodes} }

// next looks for trouble first. That needs no decision, so it takes no time from a failover.
func (l *look) next() (step state.StepRoll) {
	if l.r.Stopped == "" {
		if step = l.trouble(); step.Stop != "" {
			return step
		}
	}
	waits := ""
	for _, t := range l.r.Turns {
		if step = l.follow(t); step.To != "" || step.Stop != "" {
			return step
		}
		waits = cmp.Or(waits, step.Waits)
	}
	switch wave := l.r.In(roll.Out...); {
	case l.r.Stopped != "" || len(l.r.In(roll.Asking, roll.Draining, roll.Running, roll.Returning)) > 0:
		return state.StepRoll{Waits: waits}
	case len(wave) > 0:
		return l.settle(wave)
	}
	return l.begin()
}

// trouble finds what has broken since the wave began.
func (l *look) trouble() state.StepRoll {
	if why := l.st.WhyNoRoll(); why != "" {
		return fail(why)
	}
	for _, name := range mapkeys.Sorted(l.r.Before.Boots) {
		n, t := l.st.Nodes[name], cmp.Or(l.r.Turn(name), &roll.Turn{})
		var own []string
		if slices.Contains(roll.Out, t.Step) {
			own = []string{name}
		}
		switch changing := t.Step == roll.Running || t.Step == roll.Returning; {
		case t.Step == roll.Running && l.r.Reboots(): // a fencing boots it too
		case n == nil:
			return fail(name+" was removed", own...)
		case n.Phase == state.PhaseLost || n.Fenced:
			return fail(name+" was lost", own...)
		case !changing && (n.Phase == state.PhaseDown || n.Leaving || n.Boot != l.r.Before.Boots[name]):
			return fail(name+" has left the cluster or rebooted", own...)
		}
		if n == nil {
			continue
		}
		for _, key := range mapkeys.Sorted(n.Failures) {
			if f := n.Failures[key]; f.Count > 0 && f.Last != l.r.Before.Failures[name+" "+key] {
				resource, _, _ := strings.Cut(key, "#")
				return fail(strings.TrimSuffix(fmt.Sprintf("%s has failed on %s: %s", resource, name, f.Reason), ": "), own...)
			}
		}
	}
	return state.StepRoll{}
}

// follow is the next step of one turn, up to the wave's settle time.
func (l *look) follow(t roll.Turn) state.StepRoll {
	n := l.st.Nodes[t.Node]
	switch {
	case t.Failed != "" || t.Step == roll.Queued || t.Step.Over():
	case n == nil:
		return fail(t.Node+" was removed", t.Node)
	case t.Step == roll.Asking:
		return asked(t, n)
	case t.Step == roll.Draining && l.r.Drain && !l.st.InStandby(t.Node):
		return fail("an operator took " + t.Node + " out of standby")
	case t.Step == roll.Draining:
		return l.unless(l.whyNotReady(t.Node), roll.Running, t.Node)
	case t.Step == roll.Running && l.r.Reboots():
		return l.rebooted(t, n)
	case t.Step == roll.Running:
		return ran(t, n)
	case t.Step == roll.Returning:
		return l.unless(l.whyNotBack(t), roll.Checking, t.Node)
	}
	return state.StepRoll{}
}

// unless advances some turns if nothing speaks against that. Otherwise they wait, up to the limit.
func (l *look) unless(why string, to roll.Step, nodes ...string) state.StepRoll {
	switch {
	case why == "":
		return advance(to, nodes...)
	case l.Now.Sub(l.since) > Limit:
		return fail(fmt.Sprintf("after %.0f minutes %s", Limit.Minutes(), why), nodes...)
	}
	return state.StepRoll{Waits: why}
}

func asked(t roll.Turn, n *state.Node) state.StepRoll {
	switch {
	case t.End.Result == jobstate.OK:
		return advance(roll.Unneeded, t.Node)
	case t.Needs == t.Boot || n.Boot != t.Boot || n.Phase != state.PhaseMember:
		return advance(roll.Queued, t.Node)
	case t.End.Result != "":
		return fail(t.Node + " cannot tell whether it needs a reboot: " + ending(t.End))
	}
	return state.StepRoll{}
}

func ran(t roll.Turn, n *state.Node) state.StepRoll {
	switch {
	case t.End.Result == jobstate.OK:
		return advance(roll.Returning, t.Node)
	case t.End.Result != "":
		return fail("the command has failed on "+t.Node+": "+t.End.Why, t.Node)
	case n.Boot != t.Boot || n.Fenced:
		return fail(t.Node+" went down, and it is not known whether the command finished", t.Node)
	}
	return state.StepRoll{}
}

// rebooted goes by the boot alone: the command returns before the machine goes down, or is ended with it.
func (l *look) rebooted(t roll.Turn, n *state.Node) state.StepRoll {
	switch {
	case n.Boot != t.Boot:
		return advance(roll.Returning, t.Node)
	case t.End.Result == jobstate.Unstartable || t.End.Result == jobstate.Failed && t.End.Code < 128: // not by a signal
		return fail(t.Node+" failed to reboot: "+ending(t.End), t.Node)
	}
	return l.unless(t.Node+" has not rebooted and rejoined", roll.Returning, t.Node)
}

// ending is for Holdfast's own commands, whose output everybody may read.
func ending(e jobstate.End) string { return cmp.Or(plain.LastLines(e.Tail, 1), e.Why) }

// settle ends a wave that has been well for the settle time. The nodes are asked at its beginning and end;
// in between, their monitors report.
func (l *look) settle(wave []string) state.StepRoll {
	settled := !l.well.IsZero() && l.Now.Sub(l.well) >= l.r.Settle
	why := l.whyNotWell(wave, l.r.Before)
	if why == "" && (l.well.IsZero() || settled) {
		why = l.whyNotServing(wave)
	}
	switch {
	case why != "":
		l.well = time.Time{}
	case l.well.IsZero() && l.r.Settle > 0:
		l.well = l.Now
		fallthrough
	case !settled && l.r.Settle > 0:
		return state.StepRoll{}
	}
	return l.unless(why, roll.Done, wave...)
}

// begin begins a wave with as many of the next nodes as may go together.
func (l *look) begin() state.StepRoll {
	queue := l.r.In(roll.Queued)
	if l.r.IfNeeded {
		if unasked := slices.DeleteFunc(slices.Clone(queue), func(node string) bool {
			return l.whyAway(node) != "" || l.r.Turn(node).Tried || l.r.Turn(node).Needs == l.st.Nodes[node].Boot
		}); len(unasked) > 0 {
			return advance(roll.Asking, unasked...)
		}
	}
	rank := func(node string) int { // what is in standby already goes first, and the leader of the hour last
		if l.r.Holds(node) {
			return -1
		}
		return count(node == l.Cluster.Leader)
	}
	slices.SortStableFunc(queue, func(a, b string) int { return rank(a) - rank(b) })
	if why := l.whyBusy(); why != "" {
		return state.StepRoll{Waits: why}
	}
	size := 0
	for ; size < min(l.r.AtOnce, len(queue)); size++ {
		if _, why := l.mayGo(queue[:size+1]); why != "" && size == 0 {
			return state.StepRoll{Waits: queue[0] + " cannot be taken out of service: " + why}
		} else if why != "" {
			break
		}
	}
	step := advance(roll.Draining, queue[:size]...)
	step.Ran, step.Promoted = l.services()
	return step
}

func count(b bool) int {
	if b {
		return 1
	}
	return 0
}

// whyNotReady says why a node's change cannot begin yet.
func (l *look) whyNotReady(node string) string {
	if why := cmp.Or(l.whyAway(node), l.whyNeeded(l.r.In(roll.Out...)), l.whyWorking(node), l.whyBusy()); why != "" {
		return why
	}
	if why := l.whyInMaintenance(node); why != "" || !l.r.Drain {
		return why
	}
	if name := l.serviceOn(l.decision.Plan.Current, node); name != "" {
		return name + " still runs on " + node
	}
	if l.r.Force {
		return ""
	}
	return l.whyMissing(l.r.Before, nil)
}

// whyNotBack says why a node that was changed cannot be put to work yet.
func (l *look) whyNotBack(t roll.Turn) string {
	if why := l.whyAway(t.Node); why != "" || !t.Holds {
		return why
	}
	if why := l.whyBusy(); why != "" && l.r.Stopped == "" { // a recovery may be waiting for this very node
		return why
	}
	return l.whyNotOnline(t.Node)
}
