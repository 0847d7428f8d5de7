package scheduler

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// MaxSkew is how far a clock may be from the cluster's time.
const MaxSkew = 5 * time.Second

// Clock is the cluster's time, as the leader has it from the members.
type Clock struct {
	Offset time.Duration // to add to the leader's own
	Skewed []string      // the nodes that are further off than MaxSkew
}

// Agree takes the middle one of the members' clocks. ahead has how far each of the others is before now.
//
// Of two in the middle the earlier one counts, since a firing for the future cannot be taken back. The later one
// counts if the earlier one has gone back behind the last orders.
func Agree(self string, now time.Time, ahead map[string]time.Duration, lastOrders time.Time) Clock {
	all := []time.Duration{0}
	for _, d := range ahead {
		all = append(all, d)
	}
	slices.Sort(all)
	middle := all[(len(all)-1)/2]
	if len(all)%2 == 0 && now.Add(middle).Before(lastOrders.Add(-MaxSkew)) {
		middle = all[len(all)/2]
	}
	var c Clock
	if middle.Abs() > MaxSkew {
		c.Offset, c.Skewed = middle, []string{self}
	}
	for _, node := range mapkeys.Sorted(ahead) {
		if (ahead[node] - middle).Abs() > MaxSkew {
			c.Skewed = append(c.Skewed, node)
		}
	}
	slices.Sort(c.Skewed)
	return c
}
