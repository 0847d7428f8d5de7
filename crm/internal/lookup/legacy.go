package lookup

import (
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/policy"
)

// forbidsRestart reports whether a degraded result says that the resource would not start again. Before log
// format 9, only the words of the reason said so.
func forbidsRestart(r policy.OpRecord) bool {
	return r.CannotRestart || strings.Contains(r.ExitReason, agents.CannotRestart)
}
