package daemon

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A node that has lost a secret or its forwarding would be found out only in a failover. So each node
// looks whether it has these for the resources that it may get, and the status warns. A fence device
// is probed again instead: its failure tells all nodes whom this one cannot fence, until the secret is there.

// unfitness is what this node lacks for resources.
type unfitness struct {
	needy []policy.Action // virtual servers and users of secrets that it may run; only runStrays uses them
	sentences
}

// follow finds those resources that a node may run when it is not in standby.
func (u *unfitness) follow(st *state.State, node string) {
	u.needy = nil
	for a := range precheck.Possible(st.AsConfigured(time.Now())) {
		if a.Node == node && (isVirtualServer(a) || len(secretsOf(a)) > 0) {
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

// lacksFor says what this node lacks for a resource, or "".
func (d *Daemon) lacksFor(a policy.Action) string {
	for _, name := range secretsOf(a) {
		if _, err := d.secret(name); err != nil {
			return err.Error()
		}
	}
	if isVirtualServer(a) {
		return d.agents.balance.Lacks(a.Params)
	}
	return ""
}

// ruledOut reports whether the configuration keeps a resource off this node.
func (d *Daemon) ruledOut(resource string) bool {
	return policy.RuledOut(d.machine.State().AsConfigured(time.Now()))(resource, d.name)
}

// isBackup reports whether this node may have to take an address over from another, with its links as they are.
func (d *Daemon) isBackup(resource string) bool {
	st, name := d.machine.State(), state.BaseName(resource)
	return st.RunsElsewhere(name, d.name) && !d.ruledOut(name) && precheck.FindsItsLinks(st.Config.Policy, name)
}

// probeAgain has a stopped resource probed whose link or secret has gone since its last probe. The failure keeps it
// off this node until that is back. A history with a failure is not dropped for that.
func (d *Daemon) probeAgain(ctx context.Context, resource string) {
	st := d.machine.State()
	if !d.member.View().Quorum || !countsAsStopped(st, resource, d.name) || st.Nodes[d.name].LastFailed(resource) || d.leftAlone(resource) {
		return
	}
	if st.Nodes[d.name].HasFailures(resource) {
		return
	}
	if err := d.proposeOnce(ctx, state.Command{Cleanup: &state.Cleanup{Resource: resource, Node: d.name, Forget: true}}); err != nil {
		d.log.Debug("a resource that lacks something is not probed again", "resource", resource, "error", err)
	}
}

// look asks about those that do not run on the node. Of one that runs or has failed there, its monitor or the
// failure tells. It returns the fence devices to probe.
func (u *unfitness) look(st *state.State, node string, lacks func(policy.Action) string) (devices []string) {
	byReason := map[string][]string{}
	for _, a := range u.needy {
		if !countsAsStopped(st, a.Resource, node) || st.Nodes[node].LastFailed(a.Resource) && !isVirtualServer(a) {
			continue
		}
		if why := lacks(a); why != "" && a.Class == "stonith" {
			devices = append(devices, a.Resource)
		} else if why != "" {
			byReason[why] = append(byReason[why], a.Resource)
		}
	}
	var lines []string
	for _, why := range slices.Sorted(maps.Keys(byReason)) {
		lines = append(lines, api.CouldNotRun(byReason[why], why))
	}
	u.Store(&lines)
	return devices
}
