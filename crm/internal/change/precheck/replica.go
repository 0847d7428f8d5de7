package precheck

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
)

// catchesUp stands for the agent in a [CatchUp] question. An older member answers that it has no such agent.
var catchesUp = agents.Spec{Class: "replica", Type: "catch-up"}

// Replica is an agent whose instances have to apply what they have received before they are promoted.
type Replica interface {
	// CatchUp waits for that. It is false if the instance is still behind when ctx ends.
	CatchUp(ctx context.Context, resource string) bool
}

// CatchUp asks a node to wait, for limit at most, until its replica of a resource with a built-in
// agent has caught up. See [Answer.Behind].
func CatchUp(resource, agent string, limit time.Duration) Question {
	return Question{Resource: resource, Agent: catchesUp, Params: map[string]string{"agent": agent}, Timeout: limit}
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
