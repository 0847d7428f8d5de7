package daemon

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A node that has lost a secret or its forwarding would be found out only in a failover. So each node checks
// the resources that it may get, and reports what it lacks; placement then avoids it. A fence device is probed
// again instead: its failure tells all nodes whom this one cannot fence, until the secret is there.

// unfitness is what this node lacks for resources.
type unfitness struct {
	needy []policy.Action // virtual servers and users of secrets that it may run; only scanService.run uses them
	foundFaults
}

// follow finds those resources that a node may run when it is not in standby.
func (u *unfitness) follow(st *state.State, node string) {
	u.needy = nil
	in := st.Allowed(time.Now())
	ruledOut := sync.OnceValue(func() func(resource, node string) bool { return policy.RuledOut(in) }) // it reads all resources once more
	for a := range policy.ValidationsOn(in, node) {
		if (isVirtualServer(a) || len(secretsOf(a)) > 0) && !ruledOut()(a.Resource, node) {
			if a.Meta["globally-unique"] != "true" {
				a.Resource = state.BaseName(a.Resource) // as in the history
			}
			u.needy = append(u.needy, a)
		}
	}
}

func isVirtualServer(a policy.Action) bool {
	return a.Class == agents.BuiltIn && a.Type == state.VirtualServerType
}

// secretsOf are the names of the secrets in an action's parameters.
func secretsOf(a policy.Action) (names []string) {
	for _, param := range slices.Sorted(maps.Keys(a.Params)) {
		if _, name, isRef := secretref.Parse(a.Params[param]); isRef {
			names = append(names, name)
		}
	}
	return names
}

// lacksFor says what this node lacks for a resource. The text is empty if it lacks nothing.
func (s *scanService) lacksFor(a policy.Action) (finding.Code, string) {
	for _, name := range secretsOf(a) {
		if _, err := s.secret(name); err != nil {
			return fault.SecretMissing, err.Error()
		}
	}
	if isVirtualServer(a) {
		return fault.CannotStart, s.balance.Lacks(a.Params)
	}
	return "", ""
}

// ruledOut reports whether the configuration keeps a resource off this node.
func ruledOut(n local.Node, resource string) bool {
	return policy.RuledOut(n.Machine.State().Allowed(time.Now()))(resource, n.Name)
}

// isBackup reports whether this node may have to take an address over from another, with its links as they are.
func isBackup(n local.Node, resource string) bool {
	st, name := n.Machine.State(), state.BaseName(resource)
	return st.RunsElsewhere(name, n.Name) && !ruledOut(n, name) && precheck.FindsItsLinks(st.Config.Policy, name)
}

// probeAgain has a stopped resource probed whose link or secret has gone since its last probe. The failure keeps it
// off this node until that is back. A history with a failure is not dropped for that.
func (s *scanService) probeAgain(ctx context.Context, resource string) {
	st := s.Machine.State()
	if !s.View().Quorum || !countsAsStopped(st, resource, s.Name) || st.Nodes[s.Name].LastFailed(resource) || s.leftAlone(resource) {
		return
	}
	if st.Nodes[s.Name].HasFailures(resource) {
		return
	}
	if err := s.proposeOnce(ctx, state.Command{Cleanup: &state.Cleanup{Resource: resource, Node: s.Name, Forget: true}}); err != nil {
		s.Log.Debug("cannot ask the cluster to probe a resource again after one of its prerequisites was missing", "resource", resource, "error", err)
	}
}

// look checks the resources that are stopped on the node; of the others a monitor or a failure tells.
// It returns the fence devices to probe.
func (u *unfitness) look(st *state.State, node string, lacks func(policy.Action) (finding.Code, string)) (devices []string) {
	var found fault.List
	for _, a := range u.needy {
		if !countsAsStopped(st, a.Resource, node) || st.Nodes[node].LastFailed(a.Resource) && !isVirtualServer(a) {
			continue
		}
		if code, why := lacks(a); why != "" && a.Class == "stonith" {
			devices = append(devices, a.Resource)
		} else if why != "" {
			found = append(found, fault.Fault{Code: code, Resource: state.BaseName(a.Resource), Text: why})
		}
	}
	u.Store(&found)
	return devices
}
