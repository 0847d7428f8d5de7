package lane

import (
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// CheckSpace refuses a request that adds to the store if this node's disk is full, or those of half of the nodes.
// Their reserved space is for failovers. One full node of three does not stop the applications on the others.
func (r *Request[C]) CheckSpace(s *state.State, self string) error {
	if !r.cost.grows {
		return nil
	}
	return CheckDisks(s, self)
}

// CheckDisks returns the error of [Request.CheckSpace] for a request that adds data.
func CheckDisks(s *state.State, self string) error {
	members, full := 0, []string(nil)
	for name, n := range s.Nodes {
		if n.Phase != state.PhaseMember {
			continue
		}
		if members++; n.DiskIsFull() {
			full = append(full, name)
		}
	}
	if len(full) == 0 || 2*len(full) < members && !slices.Contains(full, self) {
		return nil
	}
	slices.Sort(full)
	return status.Errorf(codes.ResourceExhausted, "the disk is full on %s: the store accepts new data again when space is freed", strings.Join(full, ", "))
}
