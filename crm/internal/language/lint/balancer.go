package lint

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// director is a virtual server with the resources that it runs with: its group, or else what it is colocated with.
type director struct {
	*primitive
	members []policy.Resource
	index   int // its own among the members
}

func (c *config) directors() (out []director) {
	for _, p := range c.primitives {
		if !p.is(trait.Balancer) {
			continue
		}
		members := static.Primitives(*p.top)
		for _, k := range c.colocations() {
			if with := c.tops[k.With]; p.top.ID == p.ID && k.Resource == p.ID && with != nil {
				members = append(members, slices.DeleteFunc(static.Primitives(*with), func(r policy.Resource) bool { return trait.Balancer.Of(&r) || indexOf(members, r.ID) >= 0 })...)
			}
		}
		out = append(out, director{p, members, indexOf(members, p.ID)})
	}
	return out
}

func indexOf(list []policy.Resource, id string) int {
	return slices.IndexFunc(list, func(r policy.Resource) bool { return r.ID == id })
}

func strayBalancers(c *config) (out finding.List) {
	for _, d := range c.directors() {
		address, given := d.params["address"]
		if addresses, _ := static.Addresses(d.members); given && !slices.Contains(addresses, address) {
			out = append(out, d.warn("no vip grouped with %q has the address %s, so clients may be unable to connect; if another vip has the address, add with = [THAT_VIP]", d.ID, address))
		}
	}
	return out
}

// addressFirst finds a virtual server whose address may start before it.
func addressFirst(c *config) (out finding.List) {
	const harm = "if the address starts before the virtual server, the node resets client connections"
	for _, d := range c.directors() {
		_, index := static.Addresses(d.members)
		ordered := func(o *policy.Order) bool { return o.First == d.ID || len(o.Sets) > 0 }
		if at, held := index[d.params["address"]]; held && at < d.index {
			out = append(out, d.warn("write %q before %q: %s", d.ID, d.members[at].ID, harm))
		} else if d.top.ID == d.ID && len(d.members) > 1 && !slices.ContainsFunc(c.orders(), ordered) {
			out = append(out, d.warn(`add an order with first = %s and kind = "Optional": %s`, d.ID, harm))
		}
	}
	return out
}

// noWayBack finds return = "route" where the servers' answers are unlikely to pass the director.
func noWayBack(c *config) (out finding.List) {
	const rule = `with return = "route" clients hang unless the servers' replies pass through the director, `
	for _, d := range c.directors() {
		if d.params["return"] != "route" || cmp.Or(d.params["method"], "nat") != "nat" {
			continue
		}
		addresses, _ := static.Addresses(d.members)
		addresses = slices.DeleteFunc(addresses, func(a string) bool { return strings.Contains(a, ":") != strings.Contains(d.params["address"], ":") })
		if clone, ok := d.params["servers"]; ok {
			out = append(out, d.warn(rule+`but the nodes that run %q usually reply to clients directly: write return = "masquerade"`, clone))
		} else if len(addresses) == 1 {
			out = append(out, d.warn(rule+`and the group's only address is %s: add a vip as the servers' gateway, or write return = "masquerade"`, addresses[0]))
		}
	}
	return out
}

// serverQuorums finds a virtual server that outages of its servers would ban from all nodes for good.
func serverQuorums(c *config) (out finding.List) {
	thresholds, timeouts := static.InheritedMeta(c.Config, "migration-threshold"), static.InheritedMeta(c.Config, "failure-timeout")
	for _, p := range c.primitives {
		threshold := static.Score(thresholds[p.ID])
		if p.is(trait.Balancer) && cmp.Or(p.params["quorum"], "0") != "0" && threshold > 0 && threshold < static.Score(static.Infinity) && timeouts[p.ID] == "" {
			out = append(out, p.warn(`backend outages count towards migration-threshold and eventually ban %q from every node; add failure-timeout = "1min" to its meta block`, p.ID))
		}
	}
	return out
}

// clientNetwork finds the first virtual server whose director could be cut off from the clients and stay a member,
// unless a test of the network places it.
func clientNetwork(c *config) finding.List {
	for _, lb := range c.primitives {
		if !lb.is(trait.Balancer) {
			continue
		}
		for _, vip := range c.primitives {
			network, ok := vip.network()
			if ok && network.Addr().String() == lb.params["address"] && c.heardOutside(network) && !c.mustReach(vip.top, lb.top) &&
				!slices.ContainsFunc(slices.Concat(c.attributeLocations(vip.top), c.attributeLocations(lb.top)), testsNetwork) {
				return finding.List{lb.warn("heartbeats also use a network other than %s, so the virtual server does not fail over if its node loses only the client network; add reaches = [ROUTER]", network.Addr())}
			}
		}
	}
	return nil
}

// testsNetwork knows the manual's test by its score, and a ping by its attribute. Other rules mostly look at the node itself.
func testsNetwork(l *policy.Location) bool {
	return slices.ContainsFunc(l.Rules, func(r policy.Rule) bool { return static.Score(r.Score) >= outweighsAll }) ||
		slices.ContainsFunc(policy.TestedAttributes(l.Rules...), func(name string) bool { return strings.Contains(name, "ping") })
}

// network is the address of a built-in vip with its prefix, which covers everything if it is not known.
func (p *primitive) network() (netip.Prefix, bool) {
	if !p.is(trait.Address) || p.Class != agents.BuiltIn {
		return netip.Prefix{}, false
	}
	for _, text := range []string{p.params["ip"], p.params["ip"] + "/" + p.params["prefix"], p.params["ip"] + "/0"} {
		if prefix, err := netip.ParsePrefix(text); err == nil && prefix.IsSingleIP() {
			return netip.PrefixFrom(prefix.Addr(), 0), true
		} else if err == nil {
			return prefix, true
		}
	}
	return netip.Prefix{}, false
}

// heardOutside reports whether a node has a second link, or one in another network of that family.
func (c *config) heardOutside(network netip.Prefix) bool {
	for _, links := range c.NodeAddresses {
		for i, text := range links {
			at, err := netip.ParseAddrPort(text)
			if i > 0 || err == nil && at.Addr().Is4() == network.Addr().Is4() && !at.Addr().IsLoopback() && !network.Contains(at.Addr()) {
				return true
			}
		}
	}
	return false
}
