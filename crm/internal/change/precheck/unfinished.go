package precheck

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
)

// Primary is an agent whose promoted instance has to finish or undo its clients' work when it is demoted.
type Primary interface {
	// Unfinished names the work that would hold up a demotion most, in a clause. It is "" if there is none, or if the
	// server does not tell before ctx ends.
	Unfinished(ctx context.Context, resource string) string
}

// Unfinished asks a node what its primary of a resource with a built-in agent would have to finish. See [Answer.Unfinished].
func Unfinished(resource, agent string, limit time.Duration) Question {
	q := AskUnfinished.About(resource, "agent", agent)
	q.Timeout = limit
	return q
}

func (m Machine) unfinished(ctx context.Context, q Question) Answer {
	agent, err := m.Agents(agents.Spec{Class: agents.BuiltIn, Type: q.Params["agent"]})
	primary, ok := agent.(Primary)
	if err != nil || !ok {
		return Answer{}
	}
	ctx, cancel := context.WithTimeout(ctx, q.Timeout)
	defer cancel()
	return Answer{Unfinished: primary.Unfinished(ctx, q.Resource)}
}
