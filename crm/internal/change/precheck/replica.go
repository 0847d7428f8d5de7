package precheck

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
)

// Replica is an agent whose instances have to apply what they have received before they are promoted.
type Replica interface {
	// CatchUp waits for that. It is false if the instance is still behind when ctx ends.
	CatchUp(ctx context.Context, resource string) bool
}

// CatchUp asks a node to wait, for limit at most, until its replica of a resource with a built-in
// agent has caught up. See [Answer.Behind].
func CatchUp(resource, agent string, limit time.Duration) Question {
	q := AskCatchUp.about(resource, "agent", agent)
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
