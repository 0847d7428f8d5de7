package ops

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/parallel"
)

// deliveryLimit is how long a node has to answer about its files. It reports after 15 s, finished or not.
const deliveryLimit = 20 * time.Second

// Delivered is what one node has answered.
type Delivered struct {
	Node string
	apitypes.DeliveryAnswer
	Err error
}

// Deliver puts a request to some nodes at the same time. Those that are no members are not asked.
func (r *Request) Deliver(st *state.State, nodes []string, req apitypes.DeliveryRequest) []Delivered {
	ctx, cancel := context.WithTimeout(r.Ctx, deliveryLimit)
	defer cancel()
	req.Index = max(st.Deliveries.Index, st.Changed["config"])
	return parallel.Map(nodes, func(node string) Delivered {
		if st.Nodes[node].Phase != state.PhaseMember {
			return Delivered{Node: node, Err: errAway}
		}
		a, err := backend.Deliver(ctx, r.Backend, node, req)
		if err != nil {
			return Delivered{Node: node, Err: err}
		}
		return Delivered{Node: node, DeliveryAnswer: *a}
	})
}

// errAway is the answer for a node that is no member.
var errAway = apitypes.Errorf(apitypes.Unavailable, "the node is offline, and will be updated when it rejoins")

// CopyOf returns the state of a file or secret on the node that has answered.
func (d Delivered) CopyOf(path string) apitypes.Copy {
	if d.Err != nil {
		return apitypes.Copy{Node: d.Node, State: apitypes.CopyAway, Why: d.Err.Error()}
	}
	for _, f := range d.Faults {
		if f.Object == path {
			return apitypes.Copy{Node: d.Node, State: string(f.Code), Why: f.Text, Unfinished: d.Unfinished}
		}
	}
	return apitypes.Copy{Node: d.Node, State: apitypes.CopyOK}
}
