package precheck

import (
	"context"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// A check is tried only where its resource runs now. A node that lacks its program would leave the
// service unchecked after a failover, so every node that may run the resource is asked for that.

// checkPrograms answers with the first thing that the node lacks for the checks.
func (Machine) checkPrograms(_ context.Context, q Question) Answer {
	checks, _ := check.Parse(q.Params["checks"]) // the language has read them
	for _, c := range checks {
		if err := c.Lacks(); err != nil {
			return Answer{Reason: err.Error()}
		}
	}
	return Answer{}
}

// ChecksOf are the checks of a resource, or those by which a virtual server judges its servers.
func ChecksOf(res *policy.Resource) []check.Check {
	if s, ok := lb.Service(res); ok {
		return s.Checks
	}
	var all []check.Check
	for _, op := range res.Operations.List {
		if checks, err := check.Parse(op.Check()); op.Check() != "" && err == nil {
			all = append(all, checks...)
		}
	}
	return all
}

// askForChecks asks about the checks that are new, or belong to a resource that is. A file on a
// file system of the cluster is there only while that is mounted, and is passed over.
func (r *Round) askForChecks(before, after *policy.Config) {
	known := map[[2]string]bool{}
	state.EachResource(before, func(res *policy.Resource) {
		for _, c := range ChecksOf(res) {
			known[[2]string{res.ID, c.String()}] = r.cases[res.ID] == nil
		}
	})
	mounts := mountPoints(after)
	state.EachResource(after, func(res *policy.Resource) {
		checks := slices.DeleteFunc(ChecksOf(res), func(c check.Check) bool {
			return known[[2]string{res.ID, c.String()}] || len(c.Files()) == 0 || anyInside(c.Files(), mounts)
		})
		if len(checks) == 0 {
			return
		}
		for _, node := range r.places[res.ID] {
			r.ask(node, AskCheckPrograms.about(res.ID, "checks", check.Text(checks...)), func(a Answer) {
				// Where the checks were tried, the trial tells of it.
				if !slices.ContainsFunc(r.Questions[node], func(q Question) bool { return q.Kind() == AskTrial && q.Resource == res.ID && !q.aside }) {
					r.remarks.note(node, a, finding.Finding{Resource: res.ID, Text: "a check of " + res.ID + " could not be made there: "})
				}
			})
		}
	})
}

func mountPoints(c *policy.Config) (dirs []string) {
	state.EachResource(c, func(res *policy.Resource) {
		if trait.Mount.Of(res) {
			dirs = append(dirs, directoriesOf(res)...)
		}
	})
	return dirs
}
