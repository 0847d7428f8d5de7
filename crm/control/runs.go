package control

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A planned change of a resource waits until the job runs that depend on the resource have exited. The whole set of
// related resources waits, so the service stays available in the meantime.
//
// Invariant: no failover waits for a job. A set waits only while it is healthy, and only for a limited time.

// exitLimit is how long a run may take to exit and be reported.
const exitLimit = jobstate.StopGrace + 5*time.Second

// runWaits tracks the sets of resources that wait for job runs.
type runWaits struct {
	deadlines map[uint64]runDeadlines // by the attempt's token
	sets      map[string]bool         // that wait under the latest decision
}

// runDeadlines are the times by which an attempt has to finish, and to exit. Both are zero after a failure.
type runDeadlines struct{ finish, exit time.Time }

// awaitRuns determines which sets wait under a new decision.
func (c *Controller) awaitRuns(d *decide.Decision, now time.Time) {
	next := runWaits{deadlines: map[uint64]runDeadlines{}, sets: map[string]bool{}}
	d.Finishing = map[uint64]bool{}
	conflicts := decide.Conflicts(d)
	var recovering func(set string) bool
	for _, run := range c.state.Jobs.On("") {
		var sets []string
		for _, tie := range run.Job.With {
			if a := conflicts(tie)[run.Node]; a != nil {
				sets = append(sets, c.setOf(*a))
			}
		}
		if len(sets) == 0 {
			continue
		}
		if recovering == nil {
			recovering = c.recoveringSets(d)
		}
		var until runDeadlines
		if !slices.ContainsFunc(sets, recovering) {
			until = c.deadlinesOf(run, now)
		}
		next.deadlines[run.Token], d.Finishing[run.Token] = until, now.Before(until.finish)
		for _, set := range sets {
			next.sets[set] = next.sets[set] || now.Before(until.exit)
		}
	}
	c.runWaits = next
}

// deadlinesOf gives a run time to finish while a roll drains or returns a node, and otherwise only time to exit.
func (c *Controller) deadlinesOf(run jobstate.Duty, now time.Time) runDeadlines {
	r, finish := c.state.Roll, now
	if r.Open() && r.Drain && r.Stopped == "" && len(r.In(roll.Draining, roll.Checking)) > 0 && run.Job.OnDrain != "stop" && run.Halt == "" {
		finish = now.Add(jobstate.DrainWait)
	}
	if earlier, known := c.runWaits.deadlines[run.Token]; known && earlier.finish.Before(finish) {
		return earlier
	}
	return runDeadlines{finish, finish.Add(exitLimit)}
}

// awaitsRuns reports whether an action waits for a job run. Monitors never do.
func (t *turn) awaitsRuns(a policy.Action) bool {
	if len(t.c.runWaits.sets) == 0 || a.Task == policy.TaskMonitor || !t.c.runWaits.sets[t.c.setOf(a)] {
		return false
	}
	t.wake(t.now.Add(time.Second)) // a run that finishes normally does not wake the controller
	return true
}

// recoveringSets returns a function that reports whether the actions of a set may be part of a failover:
// a member has failed, is on a failed node, or is down and about to be started or promoted.
func (c *Controller) recoveringSets(d *decide.Decision) func(set string) bool {
	if c.decided == nil || decide.Evicts(d) {
		return func(string) bool { return true } // a new leader cannot tell what caused the plan
	}
	sets, failedNodes := c.setsWithChangedHealth(d), map[string]bool{}
	for _, n := range d.Plan.Nodes {
		failedNodes[n.Name] = n.Unclean || !n.Online || n.StandbyOnFail
	}
	for _, p := range d.Plan.Current {
		if p.Role != policy.RoleStopped && (p.Failed || failedNodes[p.Node]) {
			sets[c.together.Of(c.state, p.Resource)] = true
		}
	}
	missing := map[primitiveTask]int{} // starts without a stop, and promotions without a demotion
	for _, a := range d.Plan.Actions {
		switch name := state.BaseName(a.Resource); {
		case a.Kind != policy.ResourceAction:
		case decide.Ends(a.Task):
			missing[primitiveTask{decide.Undoes[a.Task], name}]--
		case a.Task == policy.TaskStart || a.Task == policy.TaskPromote:
			missing[primitiveTask{a.Task, name}]++
		}
	}
	for _, a := range d.Plan.Actions {
		if missing[primitiveTask{a.Task, state.BaseName(a.Resource)}] > 0 {
			sets[c.setOf(a)] = true
		}
	}
	return func(set string) bool { return sets[set] || sets[""] }
}

// setsWithChangedHealth returns the sets whose placement depends on a node attribute that has changed since the
// previous decision. A lost gateway moves resources in this way, without a failed operation. The key "" means all sets.
func (c *Controller) setsWithChangedHealth(d *decide.Decision) map[string]bool {
	sets := map[string]bool{}
	for _, name := range changedAttributes(c.decidedOn, c.state) {
		if resource, isScore := strings.CutPrefix(name, "master-"); isScore {
			sets[c.together.Of(c.state, resource)] = true
		}
		reads := func(r policy.Rule) bool {
			return r.ScoreAttribute == name || slices.Contains(policy.TestedAttributes(r), name)
		}
		for _, k := range d.Input.Config.Constraints {
			switch l := k.Location; {
			case l == nil || !slices.ContainsFunc(l.Rules, reads):
			case state.FindResource(d.Input.Config, l.Resource) != nil:
				sets[c.together.Of(c.state, l.Resource)] = true
			default: // a pattern, a set or a tag
				sets[""] = true
			}
		}
		sets[""] = sets[""] || strings.HasPrefix(name, "#health")
	}
	return sets
}

// changedAttributes ignores nodes that are being drained, because agents delete their attributes when they stop.
func changedAttributes(was, is *state.State) (names []string) {
	for node, n := range is.Nodes {
		old := was.Nodes[node]
		if old == nil || n.Leaving || is.InStandby(node) {
			continue
		}
		for _, name := range slices.AppendSeq(slices.Collect(maps.Keys(old.Attributes)), maps.Keys(n.Attributes)) {
			if old.Attributes[name] != n.Attributes[name] {
				names = append(names, name)
			}
		}
	}
	return names
}
