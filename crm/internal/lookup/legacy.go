package lookup

import (
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// CannotRestartOn reports whether a resource's agent has said on a node that it would not start there again.
// Agents have no other way to say so than these words in the reason of a degraded result, which the log stores.
func CannotRestartOn(st *state.State, resource, node string) bool {
	return strings.Contains(DegradedOn(st, resource, node), agents.CannotRestart)
}
