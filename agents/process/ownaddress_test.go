package process

import (
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// Answers at a secondary address are this machine's. Those of another machine, which served before
// the start, count only once the process has lived for a while.
func TestWhichMachineAnswers(t *testing.T) {
	runtime.LockOSThread()
	home, err := netns.Get()
	if err != nil {
		t.Fatal(err)
	}
	defer home.Close()
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		testenv.Missing(t, "needs a network namespace: %v", err)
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

	here, err := netns.Get()
	must(err)
	defer here.Close()
	there, err := netns.New()
	must(err)
	defer there.Close()
	far, err := net.Listen("tcp4", ":0")
	must(err)
	defer far.Close()
	must(netlink.LinkAdd(&netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: "d"}, PeerName: "c", PeerNamespace: netlink.NsFd(here)}))
	connect := func(name, text string) {
		link, err := netlink.LinkByName(name)
		must(err)
		address, _ := netlink.ParseAddr(text)
		must(errors.Join(netlink.AddrAdd(link, address), netlink.LinkSetUp(link)))
	}
	connect("d", "198.51.100.2/24")
	must(netns.Set(here))
	connect("c", "198.51.100.1/24")
	ready := fmt.Sprintf("tcp:198.51.100.2:%d", far.Addr().(*net.TCPAddr).Port)
	for _, c := range []struct {
		answered bool
		age      time.Duration
		ready    bool
	}{{false, 0, true}, {true, 0, false}, {true, doubtful, true}} {
		started := trial{set: settings{ready: ready}, id: identity{pid: os.Getpid()}, before: past{started: true, answered: c.answered}, began: time.Now().Add(-c.age)}
		if err := started.ask(t.Context()); (err == nil) != c.ready {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
