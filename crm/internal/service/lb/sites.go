package lb

import (
	"iter"
	"net/netip"
	"slices"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Sites are the virtual servers of each node that may run any. possible has an action for each resource on each node
// that may run it.
func (v View) Sites(possible iter.Seq[policy.Action]) map[string][]balance.Site {
	c, places := v.State.Config.Policy, map[string][]string{}
	var directors []policy.Action
	for a := range possible {
		a.Resource = state.BaseName(a.Resource)
		if places[a.Resource] = append(places[a.Resource], a.Node); a.Class == agents.BuiltIn && a.Type == state.VirtualServerType {
			directors = append(directors, a)
		}
	}
	sites := map[string][]balance.Site{}
	for _, a := range directors {
		site := balance.Site{Resource: a.Resource, Params: a.Params}
		var nodes []string
		for part := range state.Descendants(state.FindResource(c, a.Params["servers"])) {
			nodes = append(nodes, places[part]...)
		}
		site.Instances = v.serversAt(slices.Compact(slices.Sorted(slices.Values(nodes))))
		virtual, _ := netip.ParseAddr(a.Params["address"])
		addAllFloating(&site, c, virtual)
		sites[a.Node] = append(sites[a.Node], site)
	}
	return sites
}

// Idle are the endpoints of a virtual server's servers that are out of rotation, while others are in it.
func (v View) Idle(resource string) (endpoints []string) {
	s, ok := v.InUse(v.Find(resource))
	if !ok {
		return nil
	}
	st := v.Status(resource, s)
	for _, server := range st.Servers {
		if !server.InRotation {
			endpoints = append(endpoints, server.Endpoint())
		}
	}
	if len(endpoints) == len(st.Servers) {
		return nil
	}
	return endpoints
}

// addAllFloating adds the addresses of the site's group, and of the one that has its virtual address.
func addAllFloating(site *balance.Site, c *policy.Config, virtual netip.Addr) {
	for i := range c.Resources {
		if top := &c.Resources[i]; state.Descendants(top)[site.Resource] || slices.Contains(AddressesOf(top), virtual.String()) {
			addFloating(site, top)
		}
	}
}

func addFloating(site *balance.Site, r *policy.Resource) {
	for i := range r.Children {
		addFloating(site, &r.Children[i])
	}
	if len(r.Children) > 0 {
		return
	}
	ownLink := r.Class == agents.BuiltIn && static.Lookup(r.Params, "mac").Mentioned()
	for _, text := range AddressesOf(r) {
		if site.Floating = append(site.Floating, netip.MustParseAddr(text)); ownLink {
			site.VirtualMAC = append(site.VirtualMAC, netip.MustParseAddr(text))
		}
	}
}
