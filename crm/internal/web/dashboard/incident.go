package dashboard

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
)

// maxEffects are listed on the card of one incident.
const maxEffects = 8

// gathered makes one card of one incident. What follows from a node that does not answer, or from the lack of
// quorum, becomes a line on the card of that cause.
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
	effects, taken := map[int][]notice{}, map[int]bool{}
	for i, n := range notices {
		cause, found := causeOf[""]
		if found {
			found = n.Code == health.NoQuorum || n.Code == health.StatusStale || n.Code == health.NodeUnclean || n.Code == health.NodeOffline
		} else if n.waitsFor != "" {
			cause, found = causeOf[n.waitsFor]
		} else if n.Node != "" {
			cause, found = causeOf[n.Node]
		}
		if found && cause != i {
			effects[cause], taken[i] = append(effects[cause], n), true
		}
	}
	for i, n := range notices {
		if all := effects[i]; !taken[i] {
			n.Effects, n.More = all[:min(len(all), maxEffects)], max(len(all)-maxEffects, 0)
			out = append(out, n)
		}
	}
	return out
}
