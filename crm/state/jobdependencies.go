package state

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// DependencyChanged reports whether a resource that a job is tied to has changed after the index seen, or is
// changing on a node. A decision made at that index must not start the job there.
func (s *State) DependencyChanged(job *jobstate.Spec, node string, seen uint64) bool {
	for _, tie := range lists.Filter(job.With, jobstate.Tie.Mandatory) {
		parts := Descendants(FindResource(s.Config.Policy, tie.Name))
		for name := range parts {
			if s.Changed["rsc:"+name] > seen {
				return true
			}
		}
		for _, op := range s.Pending {
			if op.Node == node && parts[BaseName(op.Action.Resource)] && tie.BrokenBy(op.Action.Task) {
				return true
			}
		}
	}
	return false
}

// WithJobs adds a placeholder resource for each job with constraints, so that the policy engine can evaluate them.
// The result is for queries only: no decision is made on it.
func (s *State) WithJobs(in policy.Input) policy.Input {
	c := *in.Config
	c.Resources, c.Constraints = slices.Clip(c.Resources), slices.Clip(c.Constraints)
	for _, name := range mapkeys.Sorted(s.Jobs.Jobs) {
		j := s.Jobs.Jobs[name]
		if len(j.Locations)+len(j.Nodes)+len(j.With) == 0 || j.Removed && FindResource(in.Config, name) != nil {
			continue
		}
		c.Resources = append(c.Resources, policy.Resource{ID: j.Name, Kind: policy.Primitive, Class: "ocf", Provider: "holdfast", Type: "job"})
		for _, l := range j.Locations {
			c.Constraints = append(c.Constraints, policy.Constraint{Location: &l})
		}
		for i, tie := range j.Nodes {
			l := policy.Location{ID: fmt.Sprint(j.Name, "#node", i), Resource: j.Name, Node: tie.Name, Score: strconv.Itoa(tie.Score)}
			c.Constraints = append(c.Constraints, policy.Constraint{Location: &l})
		}
		for i, tie := range j.With {
			k := policy.Colocation{ID: fmt.Sprint(j.Name, "#with", i), Resource: j.Name, With: tie.Name, Score: strconv.Itoa(tie.Score)}
			c.Constraints = append(c.Constraints, policy.Constraint{Colocation: &k})
		}
	}
	in.Config = &c
	return in
}
