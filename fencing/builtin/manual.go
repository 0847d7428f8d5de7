package builtin

import (
	"context"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/agent"
)

// manual is the device whose step waits for a person. The waiting is package
// fencing's; here it only says what it is.
type manual struct{}

// Metadata describes the device.
func (manual) Metadata() agent.Metadata {
	return agent.Metadata{
		Name: fencing.ManualAgent, ShortDesc: "An operator confirms that the node is off",
		LongDesc: "Fencing waits until an operator has switched the node off and confirms it: crm fence confirm NODE.\n" +
			"Use it as the last level of a topology, or where there is no device at all.",
		Actions: []agent.ActionInfo{{Name: fencing.Monitor}},
	}
}

// Run answers a monitor: there is nothing that could be broken.
func (manual) Run(context.Context, agent.Request) agent.Result {
	return agent.Result{Outcome: fencing.Succeeded}
}
