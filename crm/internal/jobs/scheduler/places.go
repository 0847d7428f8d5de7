package scheduler

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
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

	Maintenance bool // of the cluster, the node or a required resource
	Delivering  bool // the node is closed only until it has received the latest files and secrets
}

// StopReason says why a run has to leave the node immediately, or is "".
func (p Place) StopReason(job *jobstate.Spec) string {
	switch {
	case p.Drains && (p.Wrong != "" || job.OnDrain == "stop"):
		return p.Node + " " + p.Closed
	case p.Wrong != "":
		return p.Node + " " + p.Wrong
	}
	return ""
}

// Placer evaluates the nodes for jobs under one decision, and caches the results.
type Placer struct {
	state     *state.State
	decision  *decide.Decision
	now       time.Time
	places    map[*jobstate.Spec][]Place
	conflicts func(jobstate.Tie) map[string]*policy.Action
	getsFile  func(file.Spec, string) bool
	scores    func(job, node string) map[string]int // nil until a job has locations
}

// NewPlacer returns a Placer that evaluates date rules at the time now.
func NewPlacer(s *state.State, d *decide.Decision, now time.Time) *Placer {
	return &Placer{state: s, decision: d, now: now, places: map[*jobstate.Spec][]Place{}, conflicts: decide.Conflicts(d), getsFile: s.GetsFile(now)}
}

// Places evaluates each node for a job.
func (pl *Placer) Places(job *jobstate.Spec) []Place {
	if known := pl.places[job]; known != nil {
		return known
	}
	nodes := pl.decision.Plan.Nodes
	out := lists.Map(nodes, func(n policy.NodeView) Place { return pl.locate(job, n.Name) })
	for _, t := range job.With {
		pl.applyTie(t, out)
	}
	pl.requireTicket(job, out)
	for i, n := range nodes {
		out[i].judge(n, pl.state)
	}
	pl.requireFiles(job, out)
	pl.places[job] = out
	return out
}

// Of evaluates the node of a running attempt.
func (pl *Placer) Of(run jobstate.Duty) Place { return PlaceAt(pl.Places(run.Job.Spec), run.Node) }

// locate applies prefers, avoids and location constraints.
func (pl *Placer) locate(job *jobstate.Spec, node string) Place {
	p := Place{Node: node}
	add := func(score int, ban string) {
		if score <= -jobstate.Infinity {
			p.Wrong = ban
		} else {
			p.Score += score
		}
	}
	for _, t := range job.Nodes {
		if t.Name == node {
			add(t.Score, "is avoided")
		}
	}
	for _, l := range job.Locations {
		if pl.scores == nil {
			in := pl.state.WithJobs(pl.decision.Input)
			in.Now = pl.now.In(in.Now.Location())
			pl.scores = policy.LocationScores(in)
		}
		add(pl.scores(job.Name, node)[l.ID], "is excluded by location "+l.ID)
	}
	return p
}

// applyTie applies one entry of a job's "with".
func (pl *Placer) applyTie(t jobstate.Tie, places []Place) {
	r, plan := state.FindResource(pl.state.Config.Policy, t.Name), pl.decision.Plan
	now, then := running(r, t.Role, plan.Current), running(r, t.Role, plan.Placement)
	maintenance := t.Score >= jobstate.Infinity && inMaintenance(pl.decision.Input.Config, r)
	for i := range places {
		p := &places[i]
		if a := pl.conflicts(t)[p.Node]; maintenance && a == nil {
			p.Closed, p.Maintenance = fmt.Sprintf("waits for the maintenance of %s to finish", t.Name), true
		} else if p.tie(t, now[p.Node] && (t.Score < 0 || serves(r, pl.state, p.Node)), then[p.Node]); a != nil {
			p.Wrong = cmp.Or(p.Wrong, fmt.Sprintf("is about to %s %s", a.Task, state.BaseName(a.Resource)))
		}
	}
}

// inMaintenance reports whether a resource, one of its members or its parent is in maintenance.
func inMaintenance(c *policy.Config, r *policy.Resource) (found bool) {
	parts := state.Descendants(r)
	state.EachResource(c, func(other *policy.Resource) {
		found = found || r != nil && static.True(other.Meta, "maintenance") && (parts[other.ID] || state.Descendants(other)[r.ID])
	})
	return found
}

// tie weighs a resource that is on the node now, and then, when the plan is carried out.
func (p *Place) tie(t jobstate.Tie, now, then bool) {
	switch always, never := t.Score >= jobstate.Infinity, t.Score <= -jobstate.Infinity; {
	case always && !then:
		p.Wrong = cmp.Or(p.Wrong, fmt.Sprintf("lacks %v", t))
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
		p.Closed, p.Wrong, p.Maintenance = "is in maintenance", "", true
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
