package track

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
)

// test is what a resource finds out again and again.
type test struct {
	attribute string
	initial   string // the result before the first run
	interval  time.Duration
	dampen    time.Duration // how long a new result is held back

	run   func(ctx context.Context, v verdict) verdict // the verdict after one more run
	judge func(v verdict) agents.Result                // the monitor's answer
}

// verdict is what the runs of a test come to.
type verdict struct {
	Result string `json:"result"`        // the value of the attribute, or "" before the first run
	Why    string `json:"why,omitempty"` // what has failed, while that shows in the result

	against int    // runs in a row that contradict the result
	answer  string // of the last run
}

// testOf reads a resource's parameters. The test is valid only if there are no problems.
func (a *Agent) testOf(req agents.Request) (test, []agents.Problem) {
	if req.Agent.Type == pingType {
		return readPing(req.Params)
	}
	return a.readScript(req)
}
