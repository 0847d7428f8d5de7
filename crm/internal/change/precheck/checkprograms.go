package precheck

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/policy"
)

// A check is tried only where its resource runs now. A node that lacks its program would leave the
// service unchecked after a failover, so every node that may run the resource is asked for that.

// hasForChecks stands in a question in place of an agent.
var hasForChecks = agents.Spec{Class: "check", Type: "needs"}

// lackForChecks answers such a question.
func lackForChecks(q Question) Answer {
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
			r.Questions[node] = append(r.Questions[node], Question{Resource: res.ID, Agent: hasForChecks, Params: map[string]string{"checks": check.Text(checks...)}})
		}
	})
}

func mountPoints(c *policy.Config) (dirs []string) {
	state.EachResource(c, func(res *policy.Resource) {
		if strings.EqualFold(res.Type, "filesystem") {
			dirs = append(dirs, directoriesOf(res)...)
		}
	})
	return dirs
}

// takeCheckLack notes an answer. Where the checks were tried, the trial tells of it.
func (r *Round) takeCheckLack(node string, q Question, a Answer) {
	tried := slices.ContainsFunc(r.Questions[node], func(o Question) bool { return o.Agent == runsChecks && o.Resource == q.Resource })
	if a.Code == agents.OK && a.Reason != "" && !tried {
		r.noteLack(node, lack{object: q.Resource, text: "a check of " + q.Resource + " could not be made there: " + a.Reason})
	}
}

// lack is what is wrong on some nodes for a resource or an alert, and draws a warning.
type lack struct {
	object, text string
	heading      string // in place of that of a remark
	ofSeveral    bool   // one node alone is no fault
	ofStop       bool   // the advice on timeouts tells of it, unless the nodes differ
}

func (r *Round) noteLack(node string, l lack) {
	if r.lacks == nil {
		r.lacks = map[lack][]string{}
	}
	r.lacks[l] = append(r.lacks[l], node)
}

func (r *Round) lacking() (out []Finding) {
	for l, nodes := range r.lacks {
		if l.ofSeveral && len(nodes) < 2 || l.ofStop && !r.stopsInTime[l.object] {
			continue
		}
		out = append(out, Finding{Resource: l.object, Nodes: slices.Sorted(slices.Values(nodes)), runs: true, heading: l.heading, Text: l.text})
	}
	slices.SortFunc(out, func(a, b Finding) int { return strings.Compare(a.Text, b.Text) })
	return out
}
