package lb

import (
	"strings"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// InRotation are the servers that get new connections and have not failed.
func InRotation(st balance.Status) (servers []balance.Server) {
	for _, s := range st.Servers {
		if s.InRotation && s.State != balance.Failed {
			servers = append(servers, s.Server)
		}
	}
	return servers
}

func Balances(st *state.State) (found bool) {
	state.EachResource(st.Config.Policy, func(r *policy.Resource) { found = found || Params(r) != nil })
	return found
}

// WithVirtualServers names a resource, its parts, and the virtual servers that are colocated with one of them.
func WithVirtualServers(c *policy.Config, name string) map[string]bool {
	parts := state.Descendants(state.FindResource(c, name))
	for _, k := range c.Constraints {
		if with := k.Colocation; with != nil && parts[with.With] && !strings.HasPrefix(with.Score, "-") && Params(state.FindResource(c, with.Resource)) != nil {
			parts[with.Resource] = true
		}
	}
	return parts
}

// StandsFor names the resources that a person means by a name: a virtual server alone, or another
// resource with its parts and the virtual servers that run with it.
func StandsFor(v View, name string) map[string]bool {
	if Params(v.Find(name)) != nil {
		return map[string]bool{name: true}
	}
	return WithVirtualServers(v.State.Config.Policy, name)
}
