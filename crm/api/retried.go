package api

import (
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// retriedStarts names what a change leaves stopped while nodes are barred by its failed starts. The
// controller tries these again, and whether their cause is mended cannot be foreseen.
func retriedStarts(st *state.State, plan *policy.Plan, moves []lookup.Movement) []string {
	retried := control.RetriedOn(plan, st)
	var out []string
	for _, m := range moves {
		if nodes := retried[m.Resource]; len(nodes) > 0 {
			out = append(out, fmt.Sprintf("%s may come back by itself: its start has failed on %s, and is tried again when it runs nowhere", m.Resource, strings.Join(nodes, ", ")))
		}
	}
	return out
}
