package config

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// lintAddresses tells of node blocks that name another address than the node has. A
// node brings its addresses when it joins: this text describes them and moves nothing.
//
// With the name of another cluster and no address that is right, the text is that one's: its
// fence devices would switch off that one's machines.
func (d *decoder) lintAddresses() {
	c, right, wrong := d.out.Cluster, 0, 0
	defer func() {
		if c.Name == "" || len(d.opt.ClusterNames) == 0 || slices.Contains(d.opt.ClusterNames, c.Name) || right > 0 || wrong == 0 {
			return
		}
		text := fmt.Sprintf("this is the configuration of cluster %q, and this cluster is %q: neither the name nor any address of a node is the same", c.Name, d.opt.ClusterNames[0])
		if d.opt.ToRun && !d.opt.Force {
			d.refusef(d.clusterAt, "Another cluster", "%s (-F takes it all the same)", text)
			return
		}
		d.cautionf(d.clusterAt, "Another cluster", "%s", text)
	}()
	for _, m := range d.out.Cluster.Members {
		has := d.opt.NodeAddresses[m.Name]
		if len(has) == 0 {
			continue // it has not joined yet, or nobody was asked
		}
		for _, text := range m.Addresses {
			if slices.ContainsFunc(has, func(own string) bool { return describesAddress(text, own) }) {
				right++
			} else {
				wrong++
				d.cautionf(d.names.nodes[m.Name], "Other address", "node %q is reached at %s, and this does not change it to %s; to move the node, run 'crm cluster leave' there, and join again with --address %s",
					m.Name, strings.Join(has, ", "), text, text)
			}
		}
	}
}

// describesAddress compares an address as written with IP:PORT. Without a port any will do.
func describesAddress(written, own string) bool {
	at, err := netip.ParseAddrPort(own)
	if err != nil {
		return true // it can not be compared
	}
	if ap, err := netip.ParseAddrPort(written); err == nil {
		return ap.Addr().Unmap() == at.Addr().Unmap() && ap.Port() == at.Port()
	}
	ip, err := netip.ParseAddr(written)
	return err != nil || ip.Unmap() == at.Addr().Unmap() // what is no address is an error of its own
}
