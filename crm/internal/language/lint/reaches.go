package lint

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/service/reach"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// ownReaches finds a resource that must reach only addresses of the cluster itself. A node always reaches its own.
func ownReaches(c *config) (out finding.List) {
	own := map[netip.Addr]bool{}
	for _, p := range c.primitives {
		if text, _, _ := strings.Cut(p.params["ip"], "/"); p.is(trait.Address) {
			own[static.IP(text)] = true
		}
	}
	for _, links := range c.NodeAddresses {
		for _, text := range links {
			own[static.IP(text)] = true
		}
	}
	for _, need := range reach.Needs(c.Config) {
		outside := func(text string) bool { return !own[static.IP(text)] && !static.IP(text).IsLoopback() }
		if !slices.ContainsFunc(need.Addresses, outside) {
			out = append(out, warnOf(need.Top, "'reaches' of %q lists only the cluster's own addresses, so it cannot detect that a node is cut off; list a router's address", need.Top.ID))
		}
	}
	return out
}

// virtualMACs finds the addresses that a node which cannot send would take, together with their MAC address.
func virtualMACs(c *config) (out finding.List) {
	standalone := c.standalone()
	for _, p := range c.primitives {
		if p.is(trait.Address) && p.params["mac"] != "" && standalone[p.top.ID] && !c.mustReach(p.top) {
			out = append(out, p.warn("a node whose outgoing frames are filtered can take the virtual MAC of %q, and attract its traffic; add reaches = [ROUTER]", p.ID))
		}
	}
	return out
}

// mustReach reports whether one of some top-level resources has the argument reaches.
func (c *config) mustReach(tops ...*policy.Resource) bool {
	return slices.ContainsFunc(reach.Needs(c.Config), func(n reach.Need) bool { return slices.Contains(tops, n.Top) })
}
