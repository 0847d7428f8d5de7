package config

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/change/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// lintHeldBack warns of stickiness that comes to a resource from one that goes with it. With a
// stickiness of 0 and a rule on a node attribute, as for a tracked script, it is meant to follow that rule.
func (d *decoder) lintHeldBack() {
	c := d.out.Policy
	for _, con := range c.Constraints {
		with := con.Colocation
		if with == nil || static.Score(cmp.Or(with.Score, static.Infinity)) <= 0 {
			continue
		}
		primary, follower := topResource(c, with.With), topResource(c, with.Resource)
		if primary == nil || follower == nil || primary == follower || primary.Kind == policy.Clone {
			continue
		}
		critical, _ := static.Value(follower.Meta, "critical")
		influence, _ := parseBool(cmp.Or(with.Influence, critical, "true"))
		own, _ := static.Value(primary.Meta, "resource-stickiness")
		added, set := static.Value(follower.Meta, "resource-stickiness")
		if !set {
			added, _ = static.Value(c.ResourceDefaults, "resource-stickiness")
		}
		if !influence || own != "0" || static.Score(added) <= 0 {
			continue
		}
		for _, l := range attributeLocations(c, primary) {
			if slices.ContainsFunc(l.Rules, isWeight) {
				d.advise(follower.ID, "Stickiness adds up", "the stickiness %s of %q counts for %q too, so the location %q may no longer move that; write meta { resource-stickiness = 0 } here",
					added, follower.ID, primary.ID, l.ID)
				break
			}
		}
	}
}

// lintOutweighedScripts warns of a resource whose own stickiness or preference keeps it on a node where its tracked script fails.
func (d *decoder) lintOutweighedScripts() {
	c := d.out.Policy
	trackers := map[string]bool{}
	for _, w := range fullResources(c) {
		if w.cloned && w.spec.Type == "process" {
			trackers[w.id] = true
		}
	}
	for _, con := range c.Constraints {
		l := con.Location
		if l == nil || !slices.ContainsFunc(policy.TestedAttributes(l.Rules...), func(name string) bool { return trackers[name] }) {
			continue
		}
		top := topResource(c, l.Resource)
		if top == nil || top.Kind == policy.Clone {
			continue
		}
		held := stickinessOf(c, *top)
		if held <= 0 {
			if lead, all := leadOf(c, top), weightsOf(c, top); len(l.Rules) == 1 && isWeight(l.Rules[0]) && all <= lead {
				d.advise(top.ID, "A preference outweighs a script", "%q prefers its best node by %d, so it stays there when it loses the score %s of the location %q; raise that score above %[2]d",
					top.ID, lead, l.Rules[0].Score, l.ID)
			}
			continue
		}
		limit := held + leadOf(c, top)
		if i := slices.IndexFunc(l.Rules, func(r policy.Rule) bool { return static.Score(r.Score) > 0 && static.Score(r.Score) <= limit }); i >= 0 {
			d.advise(top.ID, "Stickiness outweighs a script", "the stickiness of %q is %d in all, so it may stay on a node that loses the score %s of the location %q; raise that score above %d",
				top.ID, held, l.Rules[i].Score, l.ID, limit)
		}
	}
}

func isWeight(r policy.Rule) bool {
	return static.Score(r.Score) > 0 && static.Score(r.Score) < outweighsAll
}

// weightsOf adds up what a node can lose by failing all scripts of a resource.
func weightsOf(c *policy.Config, top *policy.Resource) (sum int) {
	for _, l := range attributeLocations(c, top) {
		for _, r := range l.Rules {
			if isWeight(r) {
				sum += static.Score(r.Score)
			}
		}
	}
	return sum
}

// leadOf is by how much a resource prefers its best node to the next.
func leadOf(c *policy.Config, top *policy.Resource) int {
	best, next := 0, 0
	for _, con := range c.Constraints {
		if l := con.Location; l != nil && l.Node != "" && topResource(c, l.Resource) == top {
			score := static.Score(l.Score)
			best, next = max(best, score), max(next, min(best, score))
		}
	}
	return best - next
}

// stickinessOf adds up that of a resource's primitives.
func stickinessOf(c *policy.Config, top policy.Resource) (sum int) {
	for _, r := range static.Primitives(top) {
		for _, sets := range [][]policy.NVSet{r.Meta, top.Meta, c.ResourceDefaults} {
			if v, ok := static.Value(sets, "resource-stickiness"); ok {
				sum += static.Score(v)
				break
			}
		}
	}
	return sum
}

// outweighsAll is a score that no usual stickiness stands against.
const outweighsAll = 10000

// trackedService is a service that may start only where a tracked script passes.
type trackedService struct {
	service, tracker string
	imported         bool // the tracker was written by crm import
}

// lintTrackedServices objects when a service comes under a tracked script. If the script tests that service,
// neither recovers. Nobody can tell from here what it tests, so -F takes it, and only a new pair counts.
func (d *decoder) lintTrackedServices() {
	var known []trackedService
	if d.opt.InForce != nil {
		known = trackedServices(d.opt.InForce)
	}
	for _, t := range trackedServices(d.out.Policy) {
		const title = "Service under a tracked script"
		text := fmt.Sprintf("%q may start only where the script of %q passes: if that script tests this service, it is never started again after a failure, on any node; "+
			"then remove %[2]q with its location, colocation and order blocks, and give %[1]q a check instead", t.service, t.tracker)
		switch {
		case slices.Contains(known, t):
		case t.imported && d.opt.ToRun && !d.opt.Force:
			d.refusef(d.rangeOf(t.service), title, "%s (if it tests something else, -F takes it all the same)", text)
		default:
			d.advise(t.service, title, "%s", text)
		}
	}
}

// trackedServices knows a tracker as a cloned process whose name is that of an attribute which forbids nodes.
func trackedServices(c *policy.Config) (out []trackedService) {
	all := fullResources(c)
	for _, con := range c.Constraints {
		l := con.Location
		if l == nil || !slices.ContainsFunc(l.Rules, func(r policy.Rule) bool { return r.Score == "-"+static.Infinity }) {
			continue
		}
		tested := policy.TestedAttributes(l.Rules...)
		i := slices.IndexFunc(all, func(w fullResource) bool {
			return w.cloned && w.spec.Type == "process" && slices.Contains(tested, w.id)
		})
		if i < 0 {
			continue
		}
		held := waitingFor(c, l.Resource)
		for _, w := range all {
			t := trackedService{w.id, all[i].id, strings.Contains(all[i].params["environment"], " RESULT=/run/holdfast-track-")}
			if isService(w) && held[w.top] && !slices.Contains(out, t) {
				out = append(out, t)
			}
		}
	}
	return out
}

// waitingFor are the outermost resources that cannot start without a resource, with the one that it is a part of.
func waitingFor(c *policy.Config, resource string) map[string]bool {
	top := func(name string) string {
		if r := topResource(c, name); r != nil {
			return r.ID
		}
		return name
	}
	needs := map[string][]string{} // who needs each
	for _, con := range c.Constraints {
		if k := con.Colocation; k != nil && cmp.Or(k.Score, static.Infinity) == static.Infinity {
			needs[top(k.With)] = append(needs[top(k.With)], top(k.Resource))
		} else if o := con.Order; o != nil && cmp.Or(o.Kind, "Mandatory") == "Mandatory" && o.Score != "0" {
			needs[top(o.First)] = append(needs[top(o.First)], top(o.Then))
		}
	}
	held := map[string]bool{}
	for next := []string{top(resource)}; len(next) > 0; next = next[1:] {
		if name := next[0]; !held[name] {
			held[name], next = true, append(next, needs[name]...)
		}
	}
	return held
}

// isService leaves out what an import itself puts beside a tracker: addresses, virtual servers and notify scripts.
func isService(w fullResource) bool {
	notifies := w.spec.Type == "process" && strings.HasPrefix(w.params["environment"], "MASTER=")
	return !notifies && !slices.Contains([]string{"vip", "IPaddr2", "virtual_server"}, w.spec.Type)
}

// lintClientNetwork warns of the first virtual server whose director could be cut off from the clients
// and stay a member, unless a test of the network places it.
func (d *decoder) lintClientNetwork() {
	c := d.out.Policy
	all := fullResources(c)
	for _, lb := range all {
		if !isVirtualServer(&lb.written) {
			continue
		}
		for _, vip := range all {
			network, ok := networkOf(vip)
			if !ok || network.Addr().String() != lb.params["address"] || !d.heardOutside(network) {
				continue
			}
			if !slices.ContainsFunc(slices.Concat(attributeLocations(c, topResource(c, vip.top)), attributeLocations(c, topResource(c, lb.top))), testsNetwork) {
				d.advise(lb.id, "Clients' network not tested", "the cluster has a network other than that of %s, so a director that is cut off from the clients only, and has a carrier, "+
					`keeps the address; add a test, also for the servers' network if that is another: see "A node that is cut off from the clients" in the manual's page on keepalived`, network.Addr())
				return
			}
		}
	}
}

// testsNetwork knows the manual's test by its score, and those by ping by their attribute. Another rule,
// as for a tracked script, mostly looks at the node itself.
func testsNetwork(l *policy.Location) bool {
	return slices.ContainsFunc(l.Rules, func(r policy.Rule) bool { return static.Score(r.Score) >= outweighsAll }) ||
		slices.ContainsFunc(policy.TestedAttributes(l.Rules...), func(name string) bool { return strings.Contains(name, "ping") })
}

// networkOf is the address of a vip with its prefix, which covers everything if it is not known.
func networkOf(w fullResource) (netip.Prefix, bool) {
	if w.spec.Type != "vip" {
		return netip.Prefix{}, false
	}
	for _, text := range []string{w.params["ip"], w.params["ip"] + "/" + w.params["prefix"], w.params["ip"] + "/0"} {
		if p, err := netip.ParsePrefix(text); err == nil && p.IsSingleIP() {
			return netip.PrefixFrom(p.Addr(), 0), true
		} else if err == nil {
			return p, true
		}
	}
	return netip.Prefix{}, false
}

// heardOutside reports whether a node has a second link, or one in another network of that family.
func (d *decoder) heardOutside(network netip.Prefix) bool {
	for _, links := range d.opt.NodeAddresses {
		for i, text := range links {
			at, err := netip.ParseAddrPort(text)
			if i > 0 || err == nil && at.Addr().Is4() == network.Addr().Is4() && !at.Addr().IsLoopback() && !network.Contains(at.Addr()) {
				return true
			}
		}
	}
	return false
}

// topResource is the outermost resource that has this name or a primitive of this name, or nil.
func topResource(c *policy.Config, name string) *policy.Resource {
	for i, top := range c.Resources {
		if top.ID == name || slices.ContainsFunc(static.Primitives(top), func(r policy.Resource) bool { return r.ID == name }) {
			return &c.Resources[i]
		}
	}
	return nil
}

// attributeLocations place a resource, or a part of it, by a node attribute other than the node's name.
func attributeLocations(c *policy.Config, top *policy.Resource) (out []*policy.Location) {
	for _, con := range c.Constraints {
		l := con.Location
		if l != nil && slices.ContainsFunc(policy.TestedAttributes(l.Rules...), func(a string) bool { return a != "#uname" }) && topResource(c, l.Resource) == top {
			out = append(out, l)
		}
	}
	return out
}
