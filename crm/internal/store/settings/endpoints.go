package settings

import (
	"cmp"
	"net/netip"
)

// Service is what answers at an address.
type Service int

// The services.
const (
	Etcd Service = iota
	DNS
	ZooKeeperLocal
	ZooKeeperPlain
	ZooKeeperTLS
	EtcdPlain
	EtcdTLS
)

// Endpoint is one place at which a node listens for applications.
type Endpoint struct {
	Service Service
	Address string
}

// Endpoints are all those of a node whose links have some addresses.
func (c *Coordination) Endpoints(links []netip.Addr) (all []Endpoint) {
	all = c.etcdEndpoints(links)
	for _, address := range c.DNS {
		all = append(all, Endpoint{DNS, address})
	}
	z := cmp.Or(c.ZooKeeper, &ZooKeeper{})
	if z.Local != "" {
		all = append(all, Endpoint{ZooKeeperLocal, z.Local})
	}
	for _, link := range links {
		if address := netip.AddrPortFrom(link, uint16(z.Port)).String(); z.Port != 0 && address != z.Local {
			all = append(all, Endpoint{ZooKeeperPlain, address})
		}
		if z.TLSPort != 0 {
			all = append(all, Endpoint{ZooKeeperTLS, netip.AddrPortFrom(link, uint16(z.TLSPort)).String()})
		}
	}
	return all
}
