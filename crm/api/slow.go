package api

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// slowAfter is how long a change of a resource's role may take before the health tells of it. A start that hangs
// has not failed until its timeout, which is minutes for a database, and nobody is served meanwhile.
const slowAfter = 30 * time.Second

// ofSlow finds such operations among those in flight.
func ofSlow(pending []Operation, now time.Time) (out []Finding) {
	tasks := []string{policy.TaskStart, policy.TaskStop, policy.TaskPromote, policy.TaskDemote}
	for _, op := range pending {
		if slices.Contains(tasks, op.Task) && now.Sub(op.Since) > slowAfter {
			name := state.BaseName(op.Resource)
			out = append(out, Finding{
				Kind: FindingOther, Node: op.Node, Resource: name, Since: op.Since,
				Text: fmt.Sprintf("%s of %s on %s has taken more than %s so far", op.Task, name, op.Node, slowAfter),
			})
		}
	}
	return out
}
