package dashboard

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
)

// maxEffects are listed on the card of one incident.
const maxEffects = 8

// withoutQuorum are the findings that the lack of quorum brings with it, in the order in which its card lists them.
var withoutQuorum = []finding.Code{
	health.VotersMissing, health.NoQuorum, health.StatusStale, health.NodeUnclean, health.NodeOffline, health.AwaitsFencing, health.Blocked,
}

// gathered makes one card of one incident. What follows from a node that does not answer, or from the lack of
// quorum, becomes a line on the card of that cause. The blocked instances of a clone share a card too.
func gathered(nodes []nodeCard, notices []notice) (out []notice) {
	causeOf := map[string]int{} // by node, the place of its notice; "" stands for the quorum
	for i, n := range slices.Backward(notices) {
		unknown := slices.ContainsFunc(nodes, func(c nodeCard) bool { return c.Name == n.Node && c.Unknown })
		if n.Code == health.NoQuorum && n.Resource == "" {
			causeOf[""] = i
		} else if unknown && n.Resource == "" && n.Tone == bad {
			causeOf[n.Node] = i
		}
	}
	effects, taken, firstBlocked := map[int][]notice{}, map[int]bool{}, map[string]int{}
	for i, n := range notices {
		cause, found := causeOf[""]
		if found {
			found = slices.Contains(withoutQuorum, n.Code)
		} else if n.waitsFor != "" {
			cause, found = causeOf[n.waitsFor]
		} else if n.Node != "" {
			cause, found = causeOf[n.Node]
		}
		if !found && n.Code == health.Blocked && n.Resource != "" {
			if cause, found = firstBlocked[n.Resource]; !found {
				firstBlocked[n.Resource] = i
			}
		}
		if found && cause != i {
			effects[cause], taken[i] = append(effects[cause], n), true
		}
	}
	if quorum, lacks := causeOf[""]; lacks {
		slices.SortStableFunc(effects[quorum], func(a, b notice) int {
			return slices.Index(withoutQuorum, a.Code) - slices.Index(withoutQuorum, b.Code)
		})
	}
	for i, n := range notices {
		if all := effects[i]; !taken[i] {
			n.Effects, n.More = all[:min(len(all), maxEffects)], max(len(all)-maxEffects, 0)
			out = append(out, n)
		}
	}
	return out
}
