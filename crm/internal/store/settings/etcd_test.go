package settings

import (
	"net/netip"
	"slices"
	"testing"
)

func TestEtcdSocketsDoNotOverlap(t *testing.T) {
	links := []netip.Addr{netip.MustParseAddr("192.0.2.1")}
	for address, want := range map[string][]Endpoint{
		"127.0.0.1": {{Etcd, "127.0.0.1:2379"}, {Etcd, "[::1]:2379"}, {EtcdPlain, "192.0.2.1:2379"}},
		"0.0.0.0":   {{Etcd, "[::1]:2379"}, {EtcdPlain, "0.0.0.0:2379"}},
	} {
		c := Coordination{Listen: []string{"127.0.0.1:2379", "[::1]:2379"}, Etcd: &EtcdPorts{Port: 2379, Addresses: []string{address}}}
		if got := c.Endpoints(links); !slices.Equal(got, want) {
			t.Errorf("with %s: got %v, want %v", address, got, want)
		}
	}
}
