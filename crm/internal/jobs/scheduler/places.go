package scheduler

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// DefaultNodeLimit is how many attempts run on a node, unless the option job-limit says otherwise.
const DefaultNodeLimit = 4

// NodeLimit is how many attempts may run on a node.
func NodeLimit(s *state.State) int {
	if n, _ := strconv.Atoi(state.Option(s.Config.Policy, "job-limit")); n > 0 {
		return n
	}
	return DefaultNodeLimit
}

// Place is what a node is to a job.
type Place struct {
	Node   string
	Score  int
	Closed string // why no attempt may start there, as a clause about the node; "": one may
	Wrong  string // why a running one has to leave at once
	Drains bool   // the node is being emptied
	Lost   bool
}

// Places judges each node for a job, by a decision's plan.
func Places(job *jobstate.Spec, s *state.State, plan *policy.Plan) []Place {
	out := make([]Place, 0, len(plan.Nodes))
	for _, n := range plan.Nodes {
		p := Place{Node: n.Name}
		for _, t := range job.Nodes {
			if t.Name == n.Name && t.Score <= -jobstate.Infinity {
				p.Wrong = "is avoided"
			} else if t.Name == n.Name {
				p.Score += t.Score
			}
		}
		out = append(out, p)
	}
	for _, t := range job.With {
		r := state.FindResource(s.Config.Policy, t.Name)
		now, then := running(r, t.Role, plan.Current), running(r, t.Role, plan.Placement)
		for i := range out {
			out[i].tie(t, now[out[i].Node] && (t.Score < 0 || serves(r, s, out[i].Node)), then[out[i].Node])
		}
	}
	for i, n := range plan.Nodes {
		out[i].judge(n, s)
	}
	return out
}

// tie weighs a resource that is on the node now, and then, when the plan is carried out.
func (p *Place) tie(t jobstate.Tie, now, then bool) {
	switch always, never := t.Score >= jobstate.Infinity, t.Score <= -jobstate.Infinity; {
	case always && !then:
		p.Wrong = cmp.Or(p.Wrong, fmt.Sprintf("does not run %v", t))
	case always && !now:
		p.Closed = fmt.Sprintf("waits for %v", t)
	case never && then:
		p.Wrong = cmp.Or(p.Wrong, fmt.Sprintf("has %v", t))
	case never && now:
		p.Closed = fmt.Sprintf("still runs %v", t)
	case then:
		p.Score += t.Score
	}
}

func (p *Place) judge(n policy.NodeView, s *state.State) {
	switch known := s.Nodes[n.Name]; {
	case known != nil && known.Phase == state.PhaseLost:
		p.Closed, p.Wrong, p.Lost = "is lost", "", true
	case known == nil || known.Phase != state.PhaseMember:
		p.Closed = "is offline"
	case n.Unclean || s.Fencing[n.Name] != nil:
		p.Closed = "is about to be fenced"
	case n.Maintenance || s.InMaintenance():
		p.Closed, p.Wrong = "is in maintenance", ""
	case n.Shutdown:
		p.Closed, p.Drains = "is leaving", true
	case n.KeptEmpty():
		p.Closed, p.Drains = "is in standby", true
	case known.DiskIsFull():
		p.Closed = cmp.Or(p.Wrong, "has a full disk")
	default:
		p.Closed = cmp.Or(p.Wrong, p.Closed)
	}
}

// running finds the nodes where all primitives of a resource are healthy, in a role if one is named.
func running(r *policy.Resource, role string, all []policy.Placement) map[string]bool {
	if r == nil {
		return nil
	}
	primitives := map[string]bool{}
	state.EachResource(&policy.Config{Resources: []policy.Resource{*r}}, func(part *policy.Resource) {
		if part.Kind == policy.Primitive {
			primitives[part.ID] = true
		}
	})
	found := map[string][]string{}
	for _, p := range all {
		name := state.BaseName(p.Resource)
		fits := p.Role != policy.RoleStopped && (role == "" || role == string(policy.RoleStarted) || role == string(p.Role))
		if primitives[name] && fits && !p.Failed && p.Pending == "" && !slices.Contains(found[p.Node], name) {
			found[p.Node] = append(found[p.Node], name)
		}
	}
	nodes := map[string]bool{}
	for node, names := range found {
		nodes[node] = len(names) == len(primitives)
	}
	return nodes
}

// serves is false where a built-in database runs and has no current rows, as before its first copy.
func serves(r *policy.Resource, s *state.State, node string) (yes bool) {
	yes = true
	state.EachResource(&policy.Config{Resources: []policy.Resource{*r}}, func(part *policy.Resource) {
		yes = yes && (!trait.Database.Of(part) || s.Nodes[node] != nil && s.Nodes[node].Attributes[part.ID+"-serves"] == "yes")
	})
	return yes
}
