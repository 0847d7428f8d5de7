package decide

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// awaitOwners makes a resource that takes over an address, device, path or unit wait for
// the resource that still holds it.
//
// Invariant: when a configuration change passes such a thing to another resource, the new
// owner starts only after the old one has released it. If the old one will not stop,
// because it is unmanaged, an address or a device gets no second owner.
//
// Two resources configured with the same thing at the same time are not handled here; the
// operator is asked when applying that configuration.
func awaitOwners(c *policy.Config, s *state.State, plan *policy.Plan, held map[string]bool, blocked *[]policy.Blocked) {
	wanted := map[string]bool{}
	eachMark(plan, func(_ *policy.Action, mark string) { wanted[mark] = true })
	if len(wanted) == 0 {
		return
	}
	owners := s.FormerOwners(c, wanted)
	if len(owners) == 0 {
		return
	}
	waits := false
	eachMark(plan, func(a *policy.Action, mark string) {
		for _, owner := range owners[mark] {
			if owner.Resource == state.BaseName(a.Resource) || held[a.ID] {
				continue
			}
			switch letsGo := letsGo(plan, owner); {
			case letsGo != "":
				if !slices.Contains(a.After, letsGo) && !comesAfter(plan, letsGo, a.ID) {
					a.After = append(slices.Clip(a.After), letsGo)
					waits = true
				}
			case isExclusive(mark):
				held[a.ID] = true
				*blocked = append(*blocked, policy.Blocked{Resource: a.Resource, Node: a.Node, Task: a.Task, Reasons: []policy.Reason{{
					Rule: "owner", Object: owner.Resource,
					Text: fmt.Sprintf("%s is still using %s on %s, and must stop there first", owner.Resource, mark, owner.Node),
				}}})
			}
		}
	})
	if waits {
		putInOrder(plan)
	}
}

// eachMark calls f for each address, device, path or unit in the parameters of a plan's
// starts.
func eachMark(plan *policy.Plan, f func(a *policy.Action, mark string)) {
	for i := range plan.Actions {
		a := &plan.Actions[i]
		if a.Kind != policy.ResourceAction || a.Task != policy.TaskStart {
			continue
		}
		for _, name := range mapkeys.Sorted(a.Params) {
			for _, mark := range state.Marks(name, a.Params[name]) {
				f(a, mark)
			}
		}
	}
}

// letsGo is the action by which an owner gives up what it was started with, or "".
func letsGo(plan *policy.Plan, owner state.Former) string {
	for _, a := range plan.Actions {
		if a.Node == owner.Node && state.BaseName(a.Resource) == owner.Resource && (a.Task == policy.TaskStop || strings.HasPrefix(a.Task, "reload")) {
			return a.ID
		}
	}
	return ""
}

// comesAfter reports whether an action waits for another one, directly or not. The actions need not be in order.
func comesAfter(plan *policy.Plan, id, other string) bool {
	after := make(map[string][]string, len(plan.Actions))
	for _, a := range plan.Actions {
		after[a.ID] = a.After
	}
	seen := map[string]bool{}
	var waits func(id string) bool
	waits = func(id string) bool {
		if id == other || seen[id] {
			return id == other
		}
		seen[id] = true
		return slices.ContainsFunc(after[id], waits)
	}
	return waits(id)
}

// isExclusive says whether a mark is a thing that one machine only may have.
func isExclusive(mark string) bool {
	ip, err := netip.ParseAddr(mark)
	return err == nil && !ip.IsUnspecified() || strings.HasPrefix(mark, "/dev/") || strings.HasPrefix(mark, "UUID=") || strings.HasPrefix(mark, "LABEL=")
}
