package settings

import (
	"net/netip"
	"slices"
	"strings"
)

// EtcdPorts configures the ports for etcd clients on other machines.
type EtcdPorts struct {
	Port      int      `json:"port,omitempty"` // plain HTTP
	TLSPort   int      `json:"tls-port,omitempty"`
	Allow     []string `json:"allow,omitempty"`     // client networks, for both ports; empty means any
	Addresses []string `json:"addresses,omitempty"` // IP addresses to bind in addition to the node's links
	Advertise []string `json:"advertise,omitempty"` // NODE=HOST, for the member list

	CertFile     string `json:"cert-file,omitempty"`
	KeyFile      string `json:"key-file,omitempty"`
	ClientCAFile string `json:"client-ca-file,omitempty"`
}

// EtcdPorts returns the etcd block, or its zero value if there is none. c may be nil.
func (c *Coordination) EtcdPorts() EtcdPorts {
	if c == nil || c.Etcd == nil {
		return EtcdPorts{}
	}
	return *c.Etcd
}

// TLSFiles are the paths of the organization's own certificates for a TLS port.
type TLSFiles struct {
	CertFile     string `json:"cert-file,omitempty"`
	KeyFile      string `json:"key-file,omitempty"`
	ClientCAFile string `json:"client-ca-file,omitempty"`
}

// Files returns the paths for tls-port.
func (e EtcdPorts) Files() TLSFiles { return TLSFiles{e.CertFile, e.KeyFile, e.ClientCAFile} }

// Allows reports whether a client's address is in one of the allowed networks.
func (e EtcdPorts) Allows(client netip.Addr) bool {
	return slices.ContainsFunc(e.Allow, func(text string) bool {
		network, err := netip.ParsePrefix(text)
		return err == nil && network.Contains(client.Unmap().WithZone(""))
	})
}

// Advertised returns the host that is configured for a node, or "".
func (e EtcdPorts) Advertised(node string) string {
	for _, entry := range e.Advertise {
		if host, found := strings.CutPrefix(entry, node+"="); found {
			return host
		}
	}
	return ""
}

// etcdEndpoints returns the sockets for the listen addresses and the etcd block. Linux cannot bind both a wildcard and
// a specific address to one port, so a wildcard socket also receives the connections for the addresses that it covers.
func (c *Coordination) etcdEndpoints(links []netip.Addr) (all []Endpoint) {
	e, hosts := c.EtcdPorts(), slices.Clone(links)
	for _, text := range e.Addresses {
		if host, err := netip.ParseAddr(text); err == nil {
			hosts = append(hosts, host)
		}
	}
	add := func(service Service, address string) {
		at, _ := netip.ParseAddrPort(address) // listening reports an invalid address
		covered := (int(at.Port()) == e.Port || int(at.Port()) == e.TLSPort) && slices.ContainsFunc(hosts, func(host netip.Addr) bool {
			return host.IsUnspecified() && host != at.Addr() && host.Is4() == at.Addr().Is4()
		})
		if !covered && !slices.ContainsFunc(all, func(other Endpoint) bool { return other.Address == address }) {
			all = append(all, Endpoint{service, address})
		}
	}
	for _, address := range c.Listen {
		add(Etcd, address)
	}
	for _, host := range hosts {
		if e.Port != 0 {
			add(EtcdPlain, netip.AddrPortFrom(host, uint16(e.Port)).String())
		}
		if e.TLSPort != 0 {
			add(EtcdTLS, netip.AddrPortFrom(host, uint16(e.TLSPort)).String())
		}
	}
	return all
}
