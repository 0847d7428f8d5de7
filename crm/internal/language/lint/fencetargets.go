package lint

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// If a device switches another machine than the lost node, a healthy node is shot, and the lost one counts
// as off while it runs.

// sharedBoards finds management boards that are used for several nodes, one for each device.
func sharedBoards(c *config) (out finding.List) {
	const harm = "the wrong machine would be fenced"
	type use struct {
		node   string
		device *policy.Resource
	}
	first := map[string]use{}
	for _, r := range c.Config.Resources {
		if r.Class != static.FenceClass || !c.oneMachine(r.Type) {
			continue
		}
		d, nodes, told := device(r), c.Nodes, false // a device that names no targets is asked for each node
		s, _ := d.Settings()                        // fencePlans reports what is wrong with them
		if s.HostCheck == fencing.StaticList {
			nodes = s.HostList
		}
		for _, node := range nodes {
			board := boardOf(d, s.HostMap[node], node)
			old, taken := first[board]
			if !taken {
				first[board] = use{node, &r}
			}
			if !taken || old.node == node || told {
				continue
			}
			f := warnOf(&r, "%q for %s has the same address as %q for %s (%s): %s; use the address of the node's own BMC", r.ID, node, old.device.ID, old.node, old.device.Pos, harm)
			if old.device.ID == r.ID {
				f = warnOf(&r, "%q controls one machine, but targets %s and %s: %s; give each node a fence block of its own", r.ID, old.node, node, harm)
			}
			told, out = true, append(out, raise(finding.NeedsForce, f, old.device.ID, old.node, node, board))
		}
	}
	return out
}

// oneMachine reports whether a fence agent switches only the machine at its address: it is known to,
// or it takes no plug and has no list.
func (c *config) oneMachine(agent string) bool {
	if fencing.OneMachine(agent) {
		return true
	}
	meta := c.Metadata[static.FenceClass+":"+agent]
	if meta == nil || len(meta.Actions) == 0 || meta.Offers(agents.Action(fencing.List)) {
		return false
	}
	has := func(names ...string) bool {
		return slices.ContainsFunc(meta.Parameters, func(p agents.Parameter) bool { return slices.Contains(names, p.Name) })
	}
	return has("ip", "ipaddr") && !has("plug", "port")
}

// boardOf is equal for two devices that reach the same board. mapped is the node's entry in pcmk_host_map.
func boardOf(d fencing.Device, mapped, node string) string {
	plug, address := cmp.Or(mapped, d.Params["plug"], d.Params["port"]), cmp.Or(d.Params["ip"], d.Params["ipaddr"])
	if policy.IsTrue(d.Params["port_as_ip"]) {
		address, plug = cmp.Or(plug, node), ""
	}
	if !strings.HasSuffix(d.Agent, "redfish") {
		plug = "" // only Redfish selects one of several systems by it
	}
	at := "device " + d.Name
	if address != "" {
		at = normalHost(address) + " "
		if port := d.Params["ipport"]; port != "623" && port != "443" { // another port may lead to another board
			at += port
		}
	}
	return fmt.Sprintf("%s %q %q", at, plug, cmp.Or(d.Params["systems_uri"], d.Params["systems-uri"]))
}

// normalHost writes an address or a host name in one way.
func normalHost(text string) string {
	text = strings.Trim(strings.TrimSpace(text), "[]")
	if ip, err := netip.ParseAddr(text); err == nil {
		return ip.Unmap().String()
	}
	return strings.ToLower(strings.TrimSuffix(text, "."))
}

// mixedPlugs finds a node whose plug has the name of another node, or is the plug of another node too.
func mixedPlugs(c *config) (out finding.List) {
	owners := map[[2]string]string{} // by switch and plug
	for _, r := range c.Config.Resources {
		if r.Class != static.FenceClass {
			continue
		}
		d := device(r)
		plugs, at := plugsOf(d), switchOf(d)
		for _, node := range mapkeys.Sorted(plugs) {
			plug, which := plugs[node], ""
			owner := cmp.Or(owners[[2]string{at, plug}], node)
			if _, named := slices.BinarySearch(c.Nodes, plug); named && plug != node {
				which = "is the name of another node"
			} else if owner != node && !c.oneMachine(r.Type) {
				which = "is also the plug of " + owner
			} else {
				owners[[2]string{at, plug}] = node
				continue
			}
			out = append(out, raise(finding.NeedsForce, warnOf(&r,
				"%q fences %s through the plug %q, which %s: the wrong machine would be fenced; use the plug of %[2]s itself",
				r.ID, node, plug, which), node, plug))
		}
	}
	return out
}

// plugsOf are the plugs that a device names, by node.
func plugsOf(d fencing.Device) map[string]string {
	s, _ := d.Settings() // fencePlans reports what is wrong with them
	if fixed := cmp.Or(d.Params["plug"], d.Params["port"]); fixed != "" && len(s.HostList) == 1 {
		return map[string]string{s.HostList[0]: fixed}
	}
	return s.HostMap
}

// switchOf is equal for devices that differ only in their plugs and timing.
func switchOf(d fencing.Device) string {
	params := maps.Clone(d.Params)
	maps.DeleteFunc(params, func(name, _ string) bool {
		return name == "plug" || name == "port" || name == "delay" || strings.HasPrefix(name, "pcmk_")
	})
	return fmt.Sprintf("%s %q", d.Agent, params)
}
