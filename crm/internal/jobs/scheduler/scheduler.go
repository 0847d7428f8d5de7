package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// Limits of the scheduler.
const (
	StartsPerSecond = 20
	ruleInterval    = 10 * time.Second // how often the date rules of locations are evaluated
	LateAfter       = time.Minute      // a run that has waited for so long is late
	maxSteps        = 200              // of one entry
)

// Scheduler holds caches and timers. The zero value is ready.
type Scheduler struct {
	version  int64 // of the configuration that names and tables are for
	names    []string
	tables   map[*jobstate.Spec]*timetable
	placer   *Placer
	draining map[string]time.Time // by node, since when
	paid     time.Time            // the starts so far have used the rate up to this time
}

// turn is one pass over the jobs.
type turn struct {
	*Scheduler
	state *state.State
	now   time.Time
	load  map[string]int // attempts by node
	limit int            // of a node
	steps []jobstate.Step
	wake  time.Time
}

// Plan returns the orders that are due, or nil, and when to ask again at the latest. own is the leader's
// clock, and so is wake, which may be zero. d is the controller's latest decision.
func (c *Scheduler) Plan(s *state.State, d *decide.Decision, own time.Time, clock Clock) (cmd *state.Command, wake time.Time) {
	if len(s.Jobs.Jobs) == 0 || d.Index > s.Index || d.Index < max(s.Changed["config"], s.Changed["nodes"]) {
		return nil, wake
	}
	t := c.begin(s, d, own.Round(0).Add(clock.Offset))
	var open []*jobstate.Job
	for _, name := range c.names {
		if j := s.Jobs.Jobs[name]; j != nil {
			before := len(t.steps)
			if t.fire(j); len(t.steps) == before && len(j.Active)+len(j.Waiting) > 0 { // a firing may replace what waits
				open = append(open, j)
			}
		}
	}
	t.watch()
	slices.SortStableFunc(open, inTurn)
	for _, j := range open {
		t.advance(j)
	}
	if !t.wake.IsZero() {
		wake = own.Add(t.wake.Sub(t.now))
	}
	if len(t.steps) == 0 && slices.Equal(clock.Skewed, s.Jobs.Skewed) {
		return nil, wake
	}
	return &state.Command{At: t.now.UnixMilli(), OrderRuns: &jobstate.Orders{Seen: d.Index, Steps: t.steps, Skewed: clock.Skewed}}, wake
}

// inTurn puts the jobs that have only a queue behind the others, and among those the one with fewer runs first.
func inTurn(a, b *jobstate.Job) int {
	rank := func(j *jobstate.Job) (class int, due int64) {
		if len(j.Waiting) == 0 || j.Waiting[0].Cause != jobstate.Submitted {
			return 0, slices.Concat(j.Active, j.Waiting[:min(len(j.Waiting), 1)])[0].Due
		}
		return 1 + len(j.Active), j.Waiting[0].Due
	}
	classA, dueA := rank(a)
	classB, dueB := rank(b)
	return cmp.Or(cmp.Compare(classA, classB), cmp.Compare(dueA, dueB))
}

func (c *Scheduler) begin(s *state.State, d *decide.Decision, now time.Time) *turn {
	if c.tables == nil || c.version != s.Config.Version {
		c.version, c.names, c.tables = s.Config.Version, mapkeys.Sorted(s.Jobs.Jobs), map[*jobstate.Spec]*timetable{}
	}
	if c.placer == nil || c.placer.decision != d || !c.placer.now.Truncate(ruleInterval).Equal(now.Truncate(ruleInterval)) {
		c.placer = NewPlacer(s, d, now)
	}
	draining := map[string]time.Time{}
	for _, n := range d.Plan.Nodes {
		if n.Shutdown || n.KeptEmpty() {
			draining[n.Name] = cmp.Or(c.draining[n.Name], now)
		}
	}
	c.draining = draining
	if c.paid.After(now) || c.paid.Before(now.Add(-time.Second)) {
		c.paid = now.Add(-time.Second)
	}
	return &turn{Scheduler: c, state: s, now: now, load: map[string]int{}, limit: NodeLimit(s)}
}

func (t *turn) placesOf(j *jobstate.Job) []Place {
	if len(j.Locations) > 0 {
		t.reached(t.now.Truncate(ruleInterval).Add(ruleInterval))
	}
	return t.placer.Places(j.Spec)
}

// order adds a step. What does not fit into this entry is found again for the next.
func (t *turn) order(s jobstate.Step) {
	if len(t.steps) < maxSteps {
		t.steps = append(t.steps, s)
	}
}

// reached says whether a time has come, and asks for a turn then if not.
func (t *turn) reached(at time.Time) bool {
	if at.After(t.now) && (t.wake.IsZero() || at.Before(t.wake)) {
		t.wake = at
	}
	return !at.After(t.now)
}

// watch counts the attempts, and ends those whose node is no longer right.
func (t *turn) watch() {
	for _, d := range t.state.Jobs.On("") {
		t.load[d.Node]++
		step := jobstate.Step{Do: jobstate.Halt, Job: d.Job.Name, Run: d.Run.ID, Part: d.Part, Attempt: d.Number}
		switch p := PlaceAt(t.placesOf(d.Job), d.Node); {
		case p.Lost && d.Job.OnLost == "start":
			step.Do, step.Why = jobstate.Abandon, d.Node+" was lost"
		case d.Halt != "" || t.placer.decision.Finishing[d.Token]:
		case p.Drains && t.reached(t.draining[d.Node].Add(jobstate.DrainWait)):
			step.Why = d.Node + " " + p.Closed
		default:
			step.Why = p.StopReason(d.Job.Spec)
		}
		if step.Why != "" {
			t.order(step)
		}
	}
}

// PlaceAt finds a node among places.
func PlaceAt(places []Place, node string) Place {
	if i := slices.IndexFunc(places, func(p Place) bool { return p.Node == node }); i >= 0 {
		return places[i]
	}
	return Place{Node: node, Closed: "is not in the cluster"}
}
