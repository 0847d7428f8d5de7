package vip

import (
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// entries splits a list of routes or rules at semicolons and line ends.
func entries(text string) (list []string) {
	for entry := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ';' || r == '\n' }) {
		if entry = strings.Join(strings.Fields(entry), " "); entry != "" {
			list = append(list, entry)
		}
	}
	return list
}

// words reads one route or rule in the syntax of ip(8), and keeps the first mistake.
type words struct {
	rest   []string
	family int // 0 until an address has told it
	err    error
}

func (w *words) more() bool { return w.err == nil && len(w.rest) > 0 }

func (w *words) fail(format string, args ...any) {
	if w.err == nil {
		w.err = fmt.Errorf(format, args...)
	}
}

// next takes the word that must follow key.
func (w *words) next(key string) (word string) {
	if len(w.rest) == 0 {
		w.fail("a value must follow %s", key)
		return ""
	}
	word, w.rest = w.rest[0], w.rest[1:]
	return word
}

func familyOf(ip netip.Addr) int {
	if ip.Is4() {
		return unix.AF_INET
	}
	return unix.AF_INET6
}

func (w *words) setFamily(family int) {
	if w.family != 0 && w.family != family {
		w.fail("IPv4 and IPv6 cannot be mixed")
	}
	w.family = family
}

func (w *words) address(text string) netip.Addr {
	ip, err := netip.ParseAddr(text)
	if err != nil || ip.Zone() != "" {
		w.fail("%q is not an address", text)
	}
	w.setFamily(familyOf(ip.Unmap()))
	return ip.Unmap()
}

// network reads a network or a single address. The one of all addresses is not valid.
func (w *words) network(text string) netip.Prefix {
	if text == "default" || text == "all" {
		return netip.Prefix{}
	}
	address, length, slash := strings.Cut(text, "/")
	ip := w.address(address)
	bits, err := strconv.Atoi(length)
	if !slash {
		bits, err = ip.BitLen(), nil
	}
	p := netip.PrefixFrom(ip, bits)
	switch {
	case err != nil || !p.IsValid():
		w.fail("%q is not a network such as 192.0.2.0/24", text)
	case bits == 0:
		return netip.Prefix{}
	}
	return p.Masked()
}

func (w *words) number(key, text string, bits int) uint32 {
	n, err := strconv.ParseUint(text, 0, bits)
	if err != nil {
		w.fail("%s %q is not a number from 0 to %d", key, text, uint64(1)<<bits-1)
	}
	return uint32(n)
}

func (w *words) table(key string) int {
	text := w.next(key)
	switch text {
	case "main":
		return unix.RT_TABLE_MAIN
	case "default":
		return unix.RT_TABLE_DEFAULT
	}
	n, err := strconv.ParseUint(text, 0, 31)
	if err != nil || n == 0 || n == unix.RT_TABLE_LOCAL {
		w.fail("%s %q must be main or a number other than 0 and 255; /etc/iproute2/rt_tables maps table names to numbers", key, text)
	}
	return int(n)
}

func (w *words) device(key string) string {
	name := w.next(key)
	if !isInterfaceName(name) {
		w.fail("%q is not a valid interface name", name)
	}
	return name
}

// ipNet is nil for the network of all addresses.
func ipNet(p netip.Prefix) *net.IPNet {
	if !p.IsValid() {
		return nil
	}
	return &net.IPNet{IP: p.Addr().AsSlice(), Mask: net.CIDRMask(p.Bits(), p.Addr().BitLen())}
}

// sameNetwork compares a network of the kernel's with one that was read by network.
func sameNetwork(n *net.IPNet, p netip.Prefix) bool {
	if got, ok := prefixOf(n); ok && got.Bits() > 0 {
		return got == p
	}
	return !p.IsValid()
}
