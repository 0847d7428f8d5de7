package health

import (
	"sync"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// unusual finds the histories in which a failure or a degraded result may stand. Each node has
// probed each resource, so there are very many others. States share the nodes that have not
// changed, and those are not searched again.
type unusual struct {
	mu    sync.Mutex
	nodes map[*state.Node]*state.Node
}

// of is a state without the histories in which all results were as expected.
func (u *unusual) of(s *state.State) *state.State {
	u.mu.Lock()
	defer u.mu.Unlock()
	out := *s
	out.Nodes = make(map[string]*state.Node, len(s.Nodes))
	kept := make(map[*state.Node]*state.Node, len(s.Nodes))
	for name, n := range s.Nodes {
		if kept[n] = u.nodes[n]; kept[n] == nil {
			kept[n] = withUnusual(n)
		}
		out.Nodes[name] = kept[n]
	}
	u.nodes = kept
	return &out
}

func withUnusual(n *state.Node) *state.Node {
	out := *n
	out.History = map[string]*state.ResourceHistory{}
	for name, h := range n.History {
		for _, r := range h.Records {
			if r.Status != policy.OpDone || r.RC != r.ExpectedRC || r.RC < 0 || r.Degraded() {
				out.History[name] = h
			}
		}
	}
	return &out
}
