package lb

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// mayLeadBack reports whether an address of the group may be the servers' gateway.
func (c change) mayLeadBack(a netip.Addr) bool {
	return a != c.old.Address && a.Is4() == c.old.Address.Is4()
}

// waysBackGone lists the addresses, other than the virtual one, that move with the virtual server and that no resource
// has after the change. It is "" if there are none.
func (c change) waysBackGone() string {
	site := balance.Site{Resource: c.oldID}
	addAllFloating(&site, c.without.State.Config.Policy, c.old.Address)
	var kept, gone []string
	state.EachResource(c.with.State.Config.Policy, func(r *policy.Resource) { kept = append(kept, AddressesOf(r)...) })
	for _, a := range site.Floating {
		if c.mayLeadBack(a) && !slices.Contains(kept, a.String()) {
			gone = append(gone, a.String())
		}
	}
	return strings.Join(gone, ", ")
}

// waysBackStopped lists the resources for such addresses that the change stops, or that are stopped while it moves the virtual server.
func (c change) waysBackStopped() string {
	if !c.old.Adopts() {
		return ""
	}
	site, moves := balance.Site{Resource: c.id}, !slices.Equal(c.without.Nodes[c.oldID], c.with.Nodes[c.id])
	addAllFloating(&site, c.with.State.Config.Policy, c.old.Address)
	var stopped []string
	state.EachResource(c.with.State.Config.Policy, func(r *policy.Resource) {
		wayBack := func(a netip.Addr) bool { return c.mayLeadBack(a) && slices.Contains(AddressesOf(r), a.String()) }
		if r.Kind == policy.Primitive && len(c.with.Nodes[r.ID]) == 0 && (moves || len(c.without.Nodes[r.ID]) > 0) && slices.ContainsFunc(site.Floating, wayBack) {
			stopped = append(stopped, r.ID)
		}
	})
	return strings.Join(stopped, ", ")
}

// gateways are the resources that give the director an address in the network of a service's servers, where the
// cluster has none. They may be its only way there.
func (o Outlook) gateways(s balance.Service) (names []string) {
	own := o.serversAt(slices.Collect(maps.Keys(o.Addresses)))
	state.EachResource(o.State.Config.Policy, func(r *policy.Resource) {
		for _, value := range static.WrittenValues(r.Params, "ip") {
			network, _ := netip.ParsePrefix(value) // an invalid one contains nothing
			inside := func(server balance.Server) bool { return network.Contains(server.Address) }
			if network.Addr() != s.Address && slices.ContainsFunc(s.Servers, inside) && !slices.ContainsFunc(own, inside) {
				names = append(names, r.ID)
			}
		}
	})
	return names
}

// gatewayStops says what follows when such a resource stops, or is "". restarts says whether the virtual server stops too.
func (c change) gatewayStops(s balance.Service, actions []policy.Action, restarts bool) string {
	for _, name := range c.without.gateways(c.old) {
		switch {
		case !slices.ContainsFunc(actions, func(a policy.Action) bool { return a.Task == policy.TaskStop && a.Resource == name }):
		case !slices.ContainsFunc(c.with.gateways(s), func(other string) bool { return len(c.with.Nodes[other]) > 0 }):
			return fmt.Sprintf("%s no longer provides an address in the backend network of %s: NO CLIENT IS SERVED unless the node has another route to the servers", name, c.id)
		case !restarts && !c.old.Adopts():
			return fmt.Sprintf("%s restarts, so connections from %s to backend servers in that network may be reset or hang", name, c.id)
		}
	}
	return ""
}
