package secondaries

import (
	"net"
	"net/netip"
	"os"
	"testing"
)

func TestOnlyLaterAddressesOfASubnetAreSecondary(t *testing.T) {
	var list []net.Addr
	for _, ip := range []string{"10.0.0.1", "10.0.1.1", "10.0.0.2"} {
		list = append(list, &net.IPNet{IP: net.ParseIP(ip), Mask: net.CIDRMask(24, 32)})
	}
	for ip, want := range map[string]bool{"10.0.0.1": false, "10.0.1.1": false, "10.0.0.2": true, "10.0.0.3": false} {
		if got := isSecondary(netip.MustParseAddr(ip), list); got != want {
			t.Errorf("%s: %v", ip, got)
		}
	}
}

func TestAFailedWriteIsHarmlessIfAllInterfacesPromote(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(dir+"/all", 0o700); err != nil {
		t.Fatal(err)
	}
	if keep(dir, "eth0") == nil {
		t.Error("the failure is not reported")
	}
	for _, name := range []string{"all", "eth0"} {
		if err := keep(dir, name); err != nil {
			t.Error(err)
		}
	}
}
