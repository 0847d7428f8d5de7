package api

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// unorderedServices advises an order for each tested service that a change leaves without one, unless that was so before.
func unorderedServices(before, after *state.State, now time.Time) (notes []string) {
	unordered := func(st *state.State) []nodetest.Service {
		return slices.DeleteFunc(nodetest.Services(st, now), func(t nodetest.Service) bool { return t.Ordered(st.Config.Policy) })
	}
	known := unordered(before)
	for _, t := range unordered(after) {
		if !slices.Contains(known, t) {
			notes = append(notes, fmt.Sprintf(`%s seems to test %s, which a standby or shutdown may stop before %s has left; add an order with first = %[2]s, then = %[3]s and kind = "Optional", and another with then = %[1]s`,
				t.Script, t.Service, t.Resource))
		}
	}
	return notes
}
