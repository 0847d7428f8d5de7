package process

import (
	"net"
	"runtime"
	"testing"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"
)

func TestASecondaryAddressIsOfThisMachine(t *testing.T) {
	runtime.LockOSThread()
	home, err := netns.Get()
	if err != nil {
		t.Fatal(err)
	}
	defer home.Close()
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Skipf("left out: needs a network namespace: %v", err)
	}
	defer func() { // this may be the main thread, whose namespace /proc/self shows to the other tests
		if err := netns.Set(home); err != nil {
			t.Fatal(err)
		}
		runtime.UnlockOSThread()
	}()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(netlink.LinkAdd(&netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: "a"}, PeerName: "b"}))
	for _, name := range []string{"lo", "b", "a"} {
		must(netlink.LinkSetUp(&netlink.Device{LinkAttrs: netlink.LinkAttrs{Name: name}}))
	}
	link, err := netlink.LinkByName("a")
	must(err)
	for _, text := range []string{"192.0.2.1/24", "192.0.2.100/24"} {
		address, _ := netlink.ParseAddr(text)
		must(netlink.AddrAdd(link, address))
	}
	l, err := net.Listen("tcp4", ":0")
	must(err)
	defer l.Close()
	c, err := net.DialTCP("tcp", nil, &net.TCPAddr{IP: net.IPv4(192, 0, 2, 100), Port: l.Addr().(*net.TCPAddr).Port})
	must(err)
	defer c.Close()
	if from := answererOf(c); !from.at.IsValid() || isOwn(from.at.Addr().Next()) {
		t.Errorf("a connection from %v to %v is answered at %v", c.LocalAddr(), c.RemoteAddr(), from.at)
	}
}
