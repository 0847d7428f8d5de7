package daemon

import (
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/precheck"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A node that has lost its forwarding, as by a reboot, would be found out only in a failover. So
// each node looks whether it could start the virtual servers that it may get, and the status warns.

// unfitness is what this node lacks for virtual servers.
type unfitness struct {
	servers []policy.Action // that it may run; only runStrays uses them
	lines   atomic.Pointer[[]string]
}

func (u *unfitness) list() []string {
	if lines := u.lines.Load(); lines != nil {
		return *lines
	}
	return nil
}

// follow finds the virtual servers that a node may run when it is not in standby.
func (u *unfitness) follow(st *state.State, node string) {
	u.servers = nil
	for a := range precheck.Possible(asConfigured(st)) {
		if a.Node == node && a.Class == agents.BuiltIn && a.Type == state.VirtualServerType {
			u.servers = append(u.servers, a)
		}
	}
}

// asConfigured is the engine's input without the operators' standbys, bans and moves.
func asConfigured(st *state.State) policy.Input {
	plain := *st
	plain.Settings.Nodes, plain.Settings.Rules = nil, nil
	return plain.Input(time.Now(), "", true)
}

// ruledOut reports whether the configuration keeps a resource off this node.
func (d *Daemon) ruledOut(resource string) bool {
	return policy.RuledOut(asConfigured(d.machine.State()))(resource, d.name)
}

// look asks about those that do not run on the node. One that does is degraded instead.
func (u *unfitness) look(st *state.State, node string, lacks func(params map[string]string) string) {
	byReason := map[string][]string{}
	for _, a := range u.servers {
		if !countsAsStopped(st, a.Resource, node) {
			continue
		}
		if why := lacks(a.Params); why != "" {
			byReason[why] = append(byReason[why], a.Resource)
		}
	}
	var lines []string
	for _, why := range slices.Sorted(maps.Keys(byReason)) {
		lines = append(lines, api.CouldNotRun(byReason[why], why))
	}
	u.lines.Store(&lines)
}
