package lb

import (
	"iter"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// OwnPorts are the ports of a service that none of the others has on its address.
func OwnPorts(s balance.Service, others iter.Seq[balance.Service]) []balance.Listen {
	own := s.Listen
	for other := range others {
		if other.Address == s.Address {
			for _, l := range other.Listen {
				own = withoutPorts(own, l)
			}
		}
		if len(own) == 0 {
			break
		}
	}
	return own
}

// closedPorts lists the [OwnPorts] of a former service, or is "".
func closedPorts(old balance.Service, others iter.Seq[balance.Service]) string {
	return strings.Join(lists.Strings(OwnPorts(old, others)), ", ")
}

func withoutPorts(list []balance.Listen, taken balance.Listen) (left []balance.Listen) {
	for _, l := range list {
		if l.Protocol != taken.Protocol {
			left = append(left, l)
			continue
		}
		if l.First < taken.First {
			left = append(left, balance.Listen{Protocol: l.Protocol, First: l.First, Last: min(l.Last, taken.First-1)})
		}
		if l.Last > taken.Last {
			left = append(left, balance.Listen{Protocol: l.Protocol, First: max(l.First, taken.Last+1), Last: l.Last})
		}
	}
	return left
}
