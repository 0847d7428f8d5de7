package lab

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// Imitate makes the hosts what a configuration expects: the names and addresses of its
// nodes, networks for its service addresses, disks and folders for its file systems.
// It says what it leaves out.
func (o *Options) Imitate(d *config.Decoded) (notes []string) {
	o.Cluster = cmp.Or(d.Cluster.Name, o.Cluster)
	o.OwnFencing = len(d.Fences) > 0
	if len(d.Cluster.Members) > 0 {
		usual := o.Nodes
		o.imitateNodes(d.Cluster)
		o.imitateRemoteNodes(d.Policy, usual)
	}
	each := func(want func(policy.Resource) string) {
		for _, r := range primitives(d.Policy) {
			if note := want(r); note != "" {
				notes = append(notes, r.ID+": "+note)
			}
		}
	}
	each(func(r policy.Resource) string { // all first, so that no host gets the address of a service
		if a, _ := serviceAddress(r); a.IsValid() {
			o.Services = append(o.Services, a.Addr())
		}
		return ""
	})
	each(o.imitateNetwork)
	each(o.imitateDisk)
	return notes
}

// primitives are all resources that an agent runs, wherever they are.
func primitives(c *policy.Config) (all []policy.Resource) {
	state.EachResource(c, func(r *policy.Resource) {
		if len(r.Children) == 0 {
			all = append(all, *r)
		}
	})
	return all
}

// parameter is a resource's parameter under the first of several names that it has.
func parameter(r policy.Resource, names ...string) string {
	for _, name := range names {
		if value := static.Lookup(r.Params, name); value.Mentioned() {
			return value.Any()
		}
	}
	return ""
}

// imitateNodes takes over names and addresses.
func (o *Options) imitateNodes(c config.Cluster) {
	o.Nodes, o.Ports = nil, nil
	var links [][]netip.Addr
	for _, m := range c.Members {
		n := Node{Name: m.Name}
		for link, text := range m.Addresses {
			a, err := netip.ParseAddr(text)
			if withPort, perr := netip.ParseAddrPort(text); perr == nil {
				a, err = withPort.Addr(), nil
			}
			if err != nil {
				break // the cluster says what is wrong with it
			}
			if link == len(links) {
				links = append(links, nil)
			}
			links[link] = append(links[link], a)
			n.Addresses = append(n.Addresses, []netip.Prefix{netip.PrefixFrom(a, a.BitLen())})
		}
		o.Nodes = append(o.Nodes, n)
	}
	o.Links = max(1, len(links))
	for _, n := range o.Nodes {
		for link, on := range n.Addresses {
			on[0] = netip.PrefixFrom(on[0].Addr(), around(links[link]))
		}
	}
	for _, network := range c.Networks {
		o.Ports = append(o.Ports, network.Port)
	}
}

// imitateRemoteNodes makes remote nodes join last, as observers. If the configuration describes
// no other nodes, the usual ones are the voters.
func (o *Options) imitateRemoteNodes(c *policy.Config, usual []Node) {
	var voters, observers []Node
	for _, n := range o.Nodes {
		if n.Observer = c.IsRemoteNode(n.Name); n.Observer {
			observers = append(observers, n)
		} else {
			voters = append(voters, n)
		}
	}
	if len(voters) == 0 {
		voters = slices.DeleteFunc(usual, func(n Node) bool { return c.IsRemoteNode(n.Name) })
	}
	o.Nodes = append(voters, observers...)
}

// usualBits is the length of the prefix of most networks.
func usualBits(a netip.Addr) int {
	if a.Is4() {
		return 24
	}
	return 64
}

// around is the length of the prefix of the usual network that has all of the
// addresses, or of a larger one if they are far apart.
func around(all []netip.Addr) int {
	bits := usualBits(all[0])
	for ; bits > 0; bits-- {
		network := netip.PrefixFrom(all[0], bits).Masked()
		if !slices.ContainsFunc(all, func(a netip.Addr) bool { return !network.Contains(a) }) {
			break
		}
	}
	return bits
}

// serviceAddress is the address that a resource moves, and the interface that it names.
func serviceAddress(r policy.Resource) (netip.Prefix, string) {
	if r.Type != "vip" && r.Type != "IPaddr2" && r.Type != "IPaddr" && r.Type != "IPv6addr" {
		return netip.Prefix{}, ""
	}
	text, length, _ := strings.Cut(parameter(r, "ip", "ipv6addr"), "/")
	a, err := netip.ParseAddr(text)
	if err != nil {
		return netip.Prefix{}, ""
	}
	bits := usualBits(a)
	_, _ = fmt.Sscan(cmp.Or(length, parameter(r, "prefix", "cidr_netmask")), &bits) // where none is said, the usual one
	network := netip.PrefixFrom(a, bits)
	if !network.IsValid() || bits == a.BitLen() {
		network = netip.PrefixFrom(a, usualBits(a))
	}
	return network, parameter(r, "interface", "nic")
}

// imitateNetwork sees to it that the hosts are in the network of a service address.
func (o *Options) imitateNetwork(r policy.Resource) string {
	service, name := serviceAddress(r)
	if !service.IsValid() {
		return ""
	}
	taken := lists.Set(o.Services)
	for _, m := range o.machines() {
		for link, on := range m.Addresses {
			for _, a := range on {
				if a.Masked().Contains(service.Addr()) {
					return o.nameInterface(link, name)
				}
				taken[a.Addr()] = true
			}
		}
	}
	link := max(0, slices.Index(o.Interfaces, name))
	if name != "" && !slices.Contains(o.Interfaces, name) {
		link = o.Links
		o.Links++
		if o.Members == 0 {
			o.Members = link // the cluster talks where it did before
		}
	}
	for i, m := range o.machines()[:len(o.Nodes)] {
		m.Addresses[link] = append(slices.Clip(m.Addresses[link]), free(service.Masked(), 11+i, taken))
		if link >= len(o.Nodes[i].Addresses) { // the usual one there has no purpose
			m.Addresses[link] = m.Addresses[link][1:]
		}
		o.Nodes[i].Addresses = m.Addresses
	}
	return o.nameInterface(link, name)
}

// nameInterface gives the interfaces on a link the name that a resource expects.
func (o *Options) nameInterface(link int, name string) string {
	if name == "" {
		return ""
	}
	for len(o.Interfaces) <= link {
		o.Interfaces = append(o.Interfaces, "")
	}
	if has := o.Interfaces[link]; has != "" && has != name {
		return fmt.Sprintf("the lab cannot create the interface %s, because its network already uses the interface %s", name, has)
	}
	o.Interfaces[link] = name
	return ""
}

// usualSize of a disk, in MiB, is enough for a small database; what is not written takes no
// memory. mkfs.xfs refuses less than 300.
const usualSize = 320

// imitateDisk makes the disk and the folder that a resource mounts.
func (o *Options) imitateDisk(r policy.Resource) string {
	if !strings.EqualFold(r.Type, "filesystem") {
		return ""
	}
	if dir := parameter(r, "directory"); strings.HasPrefix(dir, "/") {
		o.Folders = append(o.Folders, dir)
	}
	device, kind := parameter(r, "device"), cmp.Or(parameter(r, "fstype"), "ext4")
	switch {
	case slices.Contains([]string{"bind", "tmpfs"}, kind):
		return ""
	case !strings.HasPrefix(device, "/dev/"):
		return fmt.Sprintf("%s does not exist on the lab's hosts", device)
	case slices.ContainsFunc(o.Disks, func(d Disk) bool { return d.Path == device }):
		return ""
	}
	o.Disks = append(o.Disks, Disk{Path: device, Size: usualSize, Type: kind})
	return ""
}
