package lint

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
)

// otherAddresses finds node blocks that name another address than the node has. A node brings
// its addresses when it joins, so the block only describes them.
func otherAddresses(c *config) finding.List {
	wrong, _ := c.compareAddresses()
	return wrong
}

// otherCluster finds documents with another cluster's name, in which no address is right.
func otherCluster(c *config) finding.List {
	wrong, right := c.compareAddresses()
	if c.Name == "" || len(c.ClusterNames) == 0 || slices.Contains(c.ClusterNames, c.Name) || right > 0 || len(wrong) == 0 {
		return nil
	}
	return finding.List{raise(finding.NeedsForce, warn(c.NameAt,
		"the configuration is for cluster %q, but this cluster is %q: neither the cluster name nor any node address matches", c.Name, c.ClusterNames[0]))}
}

func (c *config) compareAddresses() (wrong finding.List, right int) {
	for _, m := range c.Members {
		has := c.NodeAddresses[m.Name]
		for _, text := range m.Addresses {
			if slices.ContainsFunc(has, func(own string) bool { return describesAddress(text, own) }) {
				right++
			} else if len(has) > 0 { // else it has not joined yet, or nobody was asked
				wrong = append(wrong, warn(m.Pos, "node %q has the address %s; editing its block does not give it %s: run 'crm cluster address %[1]s=%[4]s'",
					m.Name, strings.Join(has, ", "), text, strings.Join(m.Addresses, ",")).About("", m.Name))
			}
		}
	}
	return wrong, right
}

// describesAddress compares an address as written with IP:PORT. Without a port, any port matches.
func describesAddress(written, own string) bool {
	at, err := netip.ParseAddrPort(own)
	if err != nil {
		return true // it cannot be compared
	}
	if ap, err := netip.ParseAddrPort(written); err == nil {
		return ap.Addr().Unmap() == at.Addr().Unmap() && ap.Port() == at.Port()
	}
	ip, err := netip.ParseAddr(written)
	return err != nil || ip.Unmap() == at.Addr().Unmap() // the decoder reports what is no address
}
