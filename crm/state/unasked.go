package state

import "github.com/holdfast-ha/holdfast/internal/mapkeys"

// Unasked returns the state without the histories that which selects, as if those resources
// had not been probed. Fail counts stay. It is only for planning; no entry is applied to
// it.
func Unasked(s *State, which func(resource, node string) bool) *State {
	next := *s
	t := &transition{s: &next, c: &Command{}}
	for _, node := range mapkeys.Sorted(s.Nodes) {
		for _, name := range mapkeys.Sorted(s.Nodes[node].History) {
			if which(name, node) {
				delete(t.node(node).History, name)
			}
		}
	}
	return &next
}
