package ops

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// deliveryLimit is how long a node has to answer about its files. It reports after 15 s, finished or not.
const deliveryLimit = 20 * time.Second

// delivered is what one node has answered.
type delivered struct {
	node string
	apitypes.DeliveryAnswer
	err error
}

// deliver puts a request to some nodes at the same time. Those that are no members are not asked.
func (r *Request) deliver(st *state.State, nodes []string, req apitypes.DeliveryRequest) []delivered {
	ctx, cancel := context.WithTimeout(r.Ctx, deliveryLimit)
	defer cancel()
	req.Index = max(st.Deliveries.Index, st.Changed["config"])
	return AtOnce(nodes, func(node string) delivered {
		if st.Nodes[node].Phase != state.PhaseMember {
			return delivered{node: node, err: errAway}
		}
		a, err := backend.Deliver(ctx, r.Backend, node, req)
		if err != nil {
			return delivered{node: node, err: err}
		}
		return delivered{node: node, DeliveryAnswer: *a}
	})
}

// errAway is the answer for a node that is no member.
var errAway = apitypes.Errorf(apitypes.Unavailable, "the node is offline, and will be updated when it rejoins")

// copyOf returns the state of a file or secret on the node that has answered.
func (d delivered) copyOf(path string) apitypes.Copy {
	if d.err != nil {
		return apitypes.Copy{Node: d.node, State: apitypes.CopyAway, Why: d.err.Error()}
	}
	for _, f := range d.Faults {
		if f.Object == path {
			return apitypes.Copy{Node: d.node, State: string(f.Code), Why: f.Text}
		}
	}
	return apitypes.Copy{Node: d.node, State: apitypes.CopyOK}
}
