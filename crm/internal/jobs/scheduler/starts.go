package scheduler

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// advance starts what a job's runs wait for: first the active ones, then as many of the queue as its limit allows.
func (t *turn) advance(j *jobstate.Job) {
	pause, paused := t.state.Paused(j.Name, t.now)
	if paused && pause.Until != 0 {
		t.reached(time.Unix(pause.Until, 0))
	}
	for _, r := range j.Active {
		if !paused || r.Cause == jobstate.ByHand {
			t.startParts(j, r)
		}
	}
	for i, r := range j.Waiting {
		why := ""
		switch deadline := j.Deadline(); {
		case t.forfeited(j, r) != "":
			why = t.forfeited(j, r)
		case r.Cause == jobstate.Scheduled && deadline > 0 && t.reached(time.UnixMilli(r.Due).Add(deadline)):
			why = fmt.Sprintf("it could not start within %v", deadline)
		case paused && r.Cause != jobstate.ByHand, len(j.Active)+i >= j.AtOnce():
			return
		case t.startParts(j, r):
			continue
		default:
			return
		}
		t.order(jobstate.Step{Do: jobstate.Miss, Job: j.Name, Run: r.ID, Why: why})
		return
	}
}

// startParts orders the attempts that a run needs, and says whether it has ordered any.
func (t *turn) startParts(j *jobstate.Job, r *jobstate.Run) (ordered bool) {
	places, before := t.placesOf(j), len(t.steps)
	if len(r.Parts) == 0 {
		step := jobstate.Step{Do: jobstate.Spread, Job: j.Name, Run: r.ID}
		for _, p := range places {
			if p.Closed == "" || p.Delivering {
				step.Nodes = append(step.Nodes, p.Node)
			}
		}
		if len(step.Nodes) > 0 {
			t.order(step)
			return true
		}
		t.noteLate(j, r, &jobstate.Part{})
	}
	for i := range r.Parts {
		p := &r.Parts[i]
		// A due time beyond the job's delay comes from a clock that has gone back since.
		if !p.Waits() || p.Due < t.now.Add(j.RetryDelay+MaxSkew).UnixMilli() && p.Failures > 0 && !t.reached(time.UnixMilli(p.Due)) {
			continue
		}
		step := jobstate.Step{Do: jobstate.Start, Job: j.Name, Run: r.ID, Part: i, Attempt: p.Latest().Number + 1}
		open := candidates(places, p)
		free := slices.DeleteFunc(slices.Clone(open), func(c Place) bool {
			return t.load[c.Node] >= t.limit || t.state.DependencyChanged(j.Spec, c.Node, t.placer.decision.Index)
		})
		switch hopeless := cmp.Or(t.forfeited(j, r), hopeless(places, p)); {
		case len(open) == 0 && hopeless != "":
			step.Do, step.Attempt, step.Why = jobstate.GiveUp, step.Attempt-1, hopeless
			t.order(step)
		case len(free) == 0:
			t.noteLate(j, r, p)
		case t.reached(t.paid.Add(time.Second / StartsPerSecond)):
			step.Node = slices.MinFunc(free, t.better(p)).Node
			step.Boot = t.state.Nodes[step.Node].Boot
			t.load[step.Node]++
			t.paid = t.paid.Add(time.Second / StartsPerSecond)
			t.order(step)
		}
	}
	return len(t.steps) > before
}

func candidates(places []Place, p *jobstate.Part) []Place {
	return slices.DeleteFunc(slices.Clone(places), func(c Place) bool {
		return c.Closed != "" || p.Node != "" && c.Node != p.Node || slices.Contains(p.Unfit, c.Node)
	})
}

// hopeless says why a part without a node does not wait for one, or is "".
func hopeless(places []Place, p *jobstate.Part) string {
	switch own := PlaceAt(places, p.Node); {
	case slices.ContainsFunc(places, func(c Place) bool { return c.Delivering && (p.Node == "" || p.Node == c.Node) }):
	case p.Node != "" && !own.Lost: // a lost one may be back in a moment
		return p.Node + " " + own.Closed
	case p.Latest().Result == jobstate.Unstartable:
		return "no other node can run it"
	}
	return ""
}

// better orders nodes by score, then puts the one last where the part has just failed, then by load.
func (t *turn) better(p *jobstate.Part) func(a, b Place) int {
	tried := func(c Place) int {
		if c.Node == p.Latest().Node {
			return 1
		}
		return 0
	}
	return func(a, b Place) int {
		return cmp.Or(cmp.Compare(b.Score, a.Score), cmp.Compare(tried(a), tried(b)), cmp.Compare(t.load[a.Node], t.load[b.Node]))
	}
}

// noteLate says once that a part has waited for long. A queue that only waits for room is not late.
func (t *turn) noteLate(j *jobstate.Job, r *jobstate.Run, p *jobstate.Part) {
	places := t.placesOf(j)
	if r.Late == "" && (r.Cause != jobstate.Submitted || len(candidates(places, p)) == 0) && t.reached(time.UnixMilli(max(r.Due, p.Due)).Add(LateAfter)) {
		t.order(jobstate.Step{Do: jobstate.Late, Job: j.Name, Run: r.ID, Why: cmp.Or(Obstacle(t.state, places, p), "other runs came first")})
	}
}

// Obstacle says what keeps a part from each node, or is "" if one would take it.
func Obstacle(s *state.State, places []Place, p *jobstate.Part) string {
	var clauses, reasons []string
	for _, c := range places {
		switch limit := NodeLimit(s); {
		case p.Node != "" && c.Node != p.Node:
			continue
		case c.Closed != "":
		case slices.Contains(p.Unfit, c.Node):
			c.Closed = "cannot start it"
		case len(s.Jobs.On(c.Node)) >= limit:
			c.Closed = fmt.Sprintf("is at its job-limit of %d", limit)
		default:
			return ""
		}
		clauses, reasons = append(clauses, c.Node+" "+c.Closed), append(reasons, c.Closed)
	}
	if len(clauses) > 1 && len(slices.Compact(reasons)) == 1 {
		return "every node " + reasons[0]
	}
	return plain.Few(clauses, 3)
}
