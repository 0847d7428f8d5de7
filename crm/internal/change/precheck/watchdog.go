package precheck

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// hasWatchdog stands in a question in place of an agent.
var hasWatchdog = agents.Spec{Class: "watchdog", Type: "device"}

// AskForWatchdog asks the members whether they have the device of a new or changed watchdog block.
func (r *Round) AskForWatchdog(after *config.Watchdog) {
	if before := r.state.Config.Cluster; after == nil || before.WatchdogMS > 0 && before.Watchdog == after.Device {
		return
	}
	for node, n := range r.state.Nodes {
		if n.Phase == state.PhaseMember {
			r.Questions[node] = append(r.Questions[node], Question{Resource: "watchdog", Agent: hasWatchdog, Params: map[string]string{"device": after.Device}})
		}
	}
}

// lackOfWatchdog answers such a question. It does not open the device, which would start it.
func lackOfWatchdog(q Question) Answer {
	if _, err := os.Stat(q.Params["device"]); errors.Is(err, fs.ErrNotExist) {
		return Answer{Reason: fmt.Sprintf("there is no %s, so no watchdog resets the node if it hangs", q.Params["device"])}
	}
	return Answer{}
}

// takeWatchdogLack notes an answer. A member of an older version says that it has no such agent.
func (r *Round) takeWatchdogLack(node string, q Question, a Answer) {
	if a.Code == agents.OK && a.Reason != "" {
		r.noteLack(node, lack{object: q.Resource, text: a.Reason})
	}
}
