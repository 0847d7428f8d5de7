package lb

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/balance"
)

// LosesLastServer reports whether new connections went to servers that had not failed and no longer do,
// or went to failed ones that were kept and now reach none. Servers that are still waiting for their
// first verdict do not replace a good one.
func LosesLastServer(before, after balance.Status) bool {
	good := func(s balance.ServerStatus) bool { return s.InRotation && s.State == balance.Good }
	if after.Fallback == "" && slices.ContainsFunc(before.Servers, good) {
		waiting := map[string]bool{}
		for _, s := range before.Servers {
			waiting[s.Endpoint()] = s.State == balance.Unchecked
		}
		return !slices.ContainsFunc(after.Servers, func(s balance.ServerStatus) bool { return good(s) || s.InRotation && !waiting[s.Endpoint()] })
	}
	return after.Fallback != "" && (before.Fallback == "" || before.Fallback == balance.Keep && after.Fallback != balance.Keep)
}

// losesQuorum reports whether servers that the quorum needs are gone. A quorum that is raised does not count.
func losesQuorum(before, after balance.Status) bool {
	return before.Good >= before.Quorum && after.Quorum <= before.Quorum && notFailed(after) < after.Quorum
}

func notFailed(st balance.Status) int {
	return len(slices.DeleteFunc(slices.Clone(st.Servers), func(s balance.ServerStatus) bool { return s.State == balance.Failed }))
}

// belowQuorum says what follows. Servers that stop fail a virtual server, and a change of its own only degrades it.
func belowQuorum(resource string, s balance.Service, serversStop bool) string {
	effect := "is degraded"
	if serversStop {
		effect = "is treated as a failed resource"
	}
	return fmt.Sprintf("%s falls below its quorum of %d servers, so it %s: lower the quorum first", resource, s.Quorum, effect)
}

// Silent are the addresses of the servers that answer no client, as the director of a virtual server has told.
func (v View) Silent(resource string) []string {
	if n := v.State.Nodes[v.Director(resource)]; n != nil {
		return n.SilentServers(resource)
	}
	return nil
}

// WithSilent marks those of them that are in rotation.
func (v View) WithSilent(resource string, st balance.Status) balance.Status {
	silent := v.Silent(resource)
	st.Servers = slices.Clone(st.Servers)
	for i, s := range st.Servers {
		st.Servers[i].Silent = s.Silent || s.InRotation && slices.Contains(silent, s.Endpoint())
	}
	return st
}

// LeavesOnlySilent reports whether a change takes out the last server that answers clients, and leaves silent ones.
func LeavesOnlySilent(silent []string, before, after balance.Status) bool {
	serves := func(s balance.ServerStatus) bool { return s.InRotation && !slices.Contains(silent, s.Endpoint()) }
	return slices.ContainsFunc(before.Servers, serves) && after.Fallback == "" && !slices.ContainsFunc(after.Servers, serves)
}

// unserved says why no server takes connections, and what becomes of them.
func unserved(resource string, s balance.Service, st balance.Status) string {
	const most = 4
	var reasons []string
	for _, server := range st.Servers[:min(len(st.Servers), most)] {
		switch {
		case server.Address.Is4() != s.Address.Is4():
			reasons = append(reasons, fmt.Sprintf("%s has the address %s, in a different address family from %s", server.Name, server.Address, s.Address))
		case server.State == balance.Failed:
			reasons = append(reasons, server.Name+" has failed")
		case server.State == balance.Unchecked && server.Weight > 0:
			reasons = append(reasons, server.Name+" has not passed its checks yet")
		case server.State == balance.Drained:
			reasons = append(reasons, server.Name+" is drained")
		default:
			reasons = append(reasons, server.Name+" has weight 0")
		}
	}
	if more := len(st.Servers) - most; more > 0 {
		reasons = append(reasons, fmt.Sprintf("and %d more", more))
	} else if len(st.Servers) == 0 {
		reasons = append(reasons, s.Clone+" runs nowhere")
	}
	if st.Fallback == "" {
		return fmt.Sprintf("%s is left without a server that is known to work (%s)", resource, strings.Join(reasons, ", "))
	}
	return fmt.Sprintf("%s is left without a working server (%s): new connections %s", resource, strings.Join(reasons, ", "), st.Fallback.Effect())
}
