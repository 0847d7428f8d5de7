package vip

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
	"pgregory.net/rapid"
)

// What the news have made of the addresses is what the kernel gives out, after each change of
// any kind.
func TestKeptAddressesAreTheKernels(t *testing.T) {
	newSegment(t)
	lan, err := netlink.LinkByName("lan0")
	if err != nil {
		t.Fatal(err)
	}
	rapid.Check(t, func(t *rapid.T) {
		kept := &tables{}
		defer kept.Close()
		for range rapid.IntRange(1, 20).Draw(t, "steps") {
			a, err := netlink.ParseAddr(fmt.Sprintf("10.77.0.%d/%d", rapid.IntRange(50, 53).Draw(t, "address"), rapid.SampledFrom([]int{24, 25, 32}).Draw(t, "prefix")))
			if err != nil {
				t.Fatal(err)
			}
			if rapid.IntRange(0, 9).Draw(t, "has a peer") == 0 {
				a.Peer = netlink.NewIPNet(netip.MustParseAddr("10.77.0.90").AsSlice())
			}
			switch rapid.IntRange(0, 2).Draw(t, "change") {
			case 0:
				err = netlink.AddrAdd(lan, a)
			case 1:
				err = netlink.AddrDel(lan, a)
			}
			if err != nil && !errors.Is(err, unix.EEXIST) && !errors.Is(err, unix.EADDRNOTAVAIL) {
				t.Fatal(err)
			}
			if rapid.Bool().Draw(t, "looks") {
				compareTables(t, kept)
			}
		}
		compareTables(t, kept)
	})
}

// compareTables checks for each address what the table tells of it against all that the library reads.
func compareTables(t *rapid.T, kept *tables) {
	t.Helper()
	links, err := netlink.LinkList()
	if err != nil {
		t.Fatal(err)
	}
	addrs, err := readAddresses(netlink.FAMILY_V4)
	if err != nil {
		t.Fatal(err)
	}
	var whole []iface
	for _, l := range links {
		i := ifaceOf(l)
		i.addrs = addrs[i.index]
		whole = append(whole, i)
	}
	for ip := netip.MustParseAddr("10.77.0.50"); ip.As4()[3] <= 54; ip = ip.Next() {
		table, err := kept.read(ip)
		if err != nil {
			t.Fatal(err)
		}
		if got, want := describeTable(table, ip), describeTable(whole, ip); got != want {
			t.Fatalf("kept for %s:\n%s\nthe kernel has:\n%s", ip, got, want)
		}
	}
}

// describeTable lists the interfaces, the entries of an address, and the networks that others bring.
func describeTable(table []iface, ip netip.Addr) string {
	var lines []string
	for _, i := range table {
		lines = append(lines, fmt.Sprintf("%s is %d with MAC %q and flags %x", i.name, i.index, i.mac, i.flags&^unix.IFF_RUNNING))
		for _, a := range i.addrs {
			if a.prefix.Addr() == ip {
				lines = append(lines, fmt.Sprintf("%s has %s, peer %s, flags %x", i.name, a.prefix, a.peer, a.flags))
			} else if !a.prefix.IsSingleIP() {
				lines = append(lines, fmt.Sprintf("%s is in %s", i.name, a.prefix.Masked()))
			}
		}
	}
	slices.Sort(lines)
	return strings.Join(slices.Compact(lines), "\n")
}

func linksNow() ([]iface, error) {
	var r linkReader
	defer r.close()
	return r.read()
}
