package precheck

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Arrivals has what [Arrivals.Place] needs for several nodes, so that the engine reads the configuration only once.
type Arrivals struct {
	state       *state.State
	now         time.Time
	needs       *needs
	validations map[string][]policy.Action // by node
}

// NewArrivals prepares the questions about primitives, which are listed by the node on which they would start.
func NewArrivals(st *state.State, now time.Time, coming map[string][]string) *Arrivals {
	v := &Arrivals{st, now, startNeeds(st.Config.Policy), map[string][]policy.Action{}}
	wanted, only := map[[2]string]bool{}, ""
	for node, names := range coming {
		for _, name := range names {
			wanted[[2]string{node, name}] = true
		}
		if len(coming) == 1 {
			only = node
		}
	}
	for a := range policy.ValidationsOn(st.InputWithoutHistories(now), only) {
		if wanted[[2]string{a.Node, state.BaseName(a.Resource)}] {
			v.validations[a.Node] = append(v.validations[a.Node], a)
		}
	}
	return v
}

// Place asks one node whether it could take resources over that run, and are about to be stopped
// where they are. parts are the names of the primitives.
func (v *Arrivals) Place(parts map[string]bool, node string) *Round {
	r := NewRound(v.state, v.now)
	for _, a := range v.validations[node] {
		if !parts[state.BaseName(a.Resource)] {
			continue
		}
		a.Meta = with(with(a.Meta, runsElsewhere), hasAddress)
		if a.Class == "stonith" {
			a.Meta = with(a.Meta, ReplacesDevice)
		}
		r.add(a, v.needs)
		r.Places[state.BaseName(a.Resource)] = []string{node}
	}
	r.askForChecks(&policy.Config{}, v.state.Config.Policy)
	return r
}

// Unchecked tells of the checks that the node which was asked could not make, and of its firewall. They keep nothing from starting.
func (r *Round) Unchecked() []string { return r.Remarks.Findings().Texts() }

// ObstaclesOf are what would make a primitive's start fail on the node that was asked. What may only be
// missing because another resource is not active there yet is none, and neither is a remark.
func (r *Round) ObstaclesOf(name string) []string { return r.Cases[name].collect((*Case).obstacles) }

// collect gathers the texts of all answers. A primitive that was not checked has a nil Case.
func (c *Case) collect(texts func(*Case, Answer) []string) (out []string) {
	if c == nil {
		return nil
	}
	for _, a := range c.Answers {
		out = append(out, texts(c, a)...)
	}
	return out
}

func (c *Case) obstacles(a Answer) (out []string) {
	for _, f := range c.judge(a, c.Alone) {
		if f.Level.Refuses() || (c.ours() || c.Agent.Class == "stonith") && a.Code == agents.ErrGeneric {
			out = append(out, f.Text)
		}
	}
	return out
}

// DoubtsOf are the files and programs that other people's agents miss, which are no obstacles, and that no
// resource before the primitive explains. Such an agent may be wrong, so they refuse nothing.
func (r *Round) DoubtsOf(name string) []string { return r.Cases[name].collect((*Case).doubts) }

func (c *Case) doubts(a Answer) (out []string) {
	for _, f := range c.judge(a, c.Alone) {
		if !c.ours() && f.Level == finding.Warn && a.Status == agents.Done && (a.Code == agents.ErrInstalled || a.namedPath() != nil) && c.unexcused(a) {
			out = append(out, c.said(a))
		}
	}
	return out
}

// Replica is an agent whose instances have to apply what they have received before they are promoted.
type Replica interface {
	// CatchUp waits for that. It is false if the instance is still behind when ctx ends.
	CatchUp(ctx context.Context, resource string) bool
}

// CatchUp asks a node to wait, for limit at most, until its replica of a resource with a built-in
// agent has caught up. See [Answer.Behind].
func CatchUp(resource, agent string, limit time.Duration) Question {
	q := AskCatchUp.About(resource, "agent", agent)
	q.Timeout = limit
	return q
}

func (m Machine) catchUp(ctx context.Context, q Question) Answer {
	agent, err := m.Agents(agents.Spec{Class: "holdfast", Type: q.Params["agent"]})
	replica, ok := agent.(Replica)
	if err != nil || !ok {
		return Answer{}
	}
	ctx, cancel := context.WithTimeout(ctx, q.Timeout)
	defer cancel()
	return Answer{Behind: !replica.CatchUp(ctx, q.Resource)}
}
