package apitypes

import (
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// CheckRequest asks a node whether it could run resources.
type CheckRequest struct {
	Questions []precheck.Question `json:"questions"`
	LimitMS   int64               `json:"limit-ms"` // for all of them

	// Node is the member that answers. The default is the one that receives the request.
	Node string `json:"node,omitempty"`
}

// CheckOptions are how strictly a candidate is checked. They stand in the address, as
// "?force=yes": a daemon of the first release ignores them.
type CheckOptions struct {
	// Force accepts what is refused for its likely harm only, and what no node could run as
	// things are.
	Force bool
	// Unasked leaves the nodes alone. A commit asks them all the same.
	Unasked bool
	// All asks them about every resource, and not only about what is new. What they say is
	// no reason to refuse then.
	All bool
}

// Joining are the nodes that were admitted, and whose daemon has never joined. A configuration will soon run there.
func (c Cluster) Joining(st *state.State) (names []string) {
	for _, m := range c.Members {
		if st.Nodes[m.Name] == nil && !m.Witness && !m.Observer {
			names = append(names, m.Name)
		}
	}
	return names
}
