package jobview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/scheduler"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// maxReasons is how many open parts are explained.
const maxReasons = 10

// Explain adds what each node is to a job, and why its open runs are where they are.
func Explain(out *apitypes.JobDetails, s *state.State, j *jobstate.Job, d *decide.Decision, now time.Time) {
	places := scheduler.NewPlacer(s, d, now).Places(j.Spec)
	for _, p := range places {
		out.Nodes = append(out.Nodes, apitypes.JobPlace{Node: p.Node, Score: p.Score, Closed: p.Closed})
	}
	for _, r := range slices.Concat(j.Active, j.Waiting[:min(len(j.Waiting), 1)]) {
		parts := r.Parts
		if len(parts) == 0 {
			parts = []jobstate.Part{{}}
		}
		for i, p := range parts {
			name := fmt.Sprintf("run %d", r.ID)
			if len(parts) > 1 {
				name += fmt.Sprintf(", shard %d,", i)
			}
			if p.Result == "" && len(out.Why) < maxReasons {
				out.Why = append(out.Why, name+" "+standing(s, j, r, &p, places, now))
			}
		}
	}
	if missing := slices.DeleteFunc(slices.Clone(j.After), func(name string) bool { return slices.Contains(j.Succeeded, name) }); len(missing) > 0 {
		out.Why = append(out.Why, "the job will run after the next successful run of "+strings.Join(missing, " and "))
	}
}

// standing says what an open part does, or waits for.
func standing(s *state.State, j *jobstate.Job, r *jobstate.Run, p *jobstate.Part, places []scheduler.Place, now time.Time) string {
	_, paused := s.Paused(j.Name, now)
	switch a := p.Latest(); {
	case p.Running() && s.Nodes[a.Node] != nil && s.Nodes[a.Node].Phase == state.PhaseLost:
		return fmt.Sprintf("may still be running on the lost node %s: waiting until %[1]s is back, fenced or confirmed off", a.Node)
	case p.Running() && a.Halt != "":
		return fmt.Sprintf("is being stopped on %s: %s", a.Node, a.Halt)
	case p.Running():
		return fmt.Sprintf("runs on %s, in attempt %d", a.Node, a.Number)
	case paused && r.Cause != jobstate.ByHand:
		return "waits: the job is paused"
	case p.Due > now.UnixMilli():
		return fmt.Sprintf("has failed (%s), and will be retried in %v", a.Why, time.UnixMilli(p.Due).Sub(now).Round(time.Second))
	case r.Began() == 0 && len(j.Active) >= j.AtOnce():
		return fmt.Sprintf("waits for another run to finish: the job's limit of concurrent runs is %d", j.AtOnce())
	}
	return "waits: " + cmp.Or(scheduler.Obstacle(s, places, p), "the run will start shortly, provided that the cluster has a leader")
}
