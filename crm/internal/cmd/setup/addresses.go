package setup

import (
	"bufio"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/node/ownaddress"
)

// addresses are the node's addresses as IP:PORT, one per link: as they were
// given, or those of the interfaces that were named, or that of the default
// route's interface.
func addresses(given, links []string, port int) ([]string, error) {
	if port < 1 || port > 65535 {
		return nil, exit.Errorf(exit.Usage, "--port %d is not a valid port", port)
	}
	if len(given) > 0 && len(links) > 0 {
		return nil, exit.Errorf(exit.Usage, "specify either --address or --link, not both")
	}
	var out []string
	for _, text := range given {
		addr, err := parseAddress(text, port)
		if err != nil {
			return nil, err
		}
		out = append(out, addr)
	}
	if len(given) > 0 {
		return out, nil
	}
	if len(links) == 0 {
		link, err := defaultLink()
		if err != nil {
			return nil, err
		}
		links = []string{link}
	}
	for _, name := range links {
		ip, err := linkAddress(name)
		if err != nil {
			return nil, err
		}
		out = append(out, netip.AddrPortFrom(ip, uint16(port)).String())
	}
	return out, nil
}

func parseAddress(text string, port int) (string, error) {
	ap, err := netip.ParseAddrPort(text)
	if err != nil {
		ip, err := netip.ParseAddr(strings.Trim(text, "[]"))
		if err != nil {
			return "", exit.Errorf(exit.Usage, "--address %q is not an IP address such as 10.0.0.1 or 10.0.0.1:7413 (names are not looked up)", text)
		}
		ap = netip.AddrPortFrom(ip, uint16(port))
	}
	if ip := ap.Addr(); ip.IsUnspecified() || ip.IsMulticast() || ap.Port() == 0 {
		return "", exit.Errorf(exit.Usage, "--address %q cannot be reached by other machines: specify one address of this machine, and a port if it is not %d", text, port)
	}
	return ap.String(), nil
}

// defaultLink is the interface of the default route.
func defaultLink() (string, error) {
	f, err := os.Open("/proc/net/route")
	if err == nil {
		defer f.Close()
		for lines := bufio.NewScanner(f); lines.Scan(); {
			fields := strings.Fields(lines.Text())
			if len(fields) > 7 && fields[1] == "00000000" {
				if mask, err := strconv.ParseUint(fields[7], 16, 32); err == nil && mask == 0 {
					return fields[0], nil
				}
			}
		}
	}
	return "", exit.Errorf(exit.Usage, "cannot determine the address of this machine, which has no default route: specify --address IP or --link INTERFACE")
}

// linkAddress is the first address of an interface that others can reach; IPv4
// first.
func linkAddress(name string) (netip.Addr, error) {
	iface, err := net.InterfaceByName(name)
	if err != nil {
		return netip.Addr{}, exit.Errorf(exit.Usage, "network interface %s: %w", name, err)
	}
	list, err := iface.Addrs()
	if err != nil {
		return netip.Addr{}, exit.Errorf(exit.Unavailable, "addresses of %s: %w", name, err)
	}
	var best netip.Addr
	for _, a := range list {
		prefix, err := netip.ParsePrefix(a.String())
		if err != nil || prefix.Addr().IsLinkLocalUnicast() {
			continue
		}
		if !best.IsValid() || best.Is6() && prefix.Addr().Is4() {
			best = prefix.Addr()
		}
	}
	if !best.IsValid() {
		return best, exit.Errorf(exit.Usage, "network interface %s has no address that other machines could reach", name)
	}
	return best, nil
}

// haveAddresses refuses addresses that this machine does not have. The daemon binds
// them all the same, since a link may come up later than it does: a mistyped one would
// make a node that nobody can reach.
func haveAddresses(list []string) error {
	for _, text := range list {
		ap, err := netip.ParseAddrPort(text)
		if err != nil {
			return exit.Errorf(exit.Usage, "%w", err)
		}
		if ip := ap.Addr(); !ownaddress.Has(ip) {
			return exit.Refuse(exit.Usage, clicodes.ForeignAddress, "%s is not an address of this machine, which has %s; use -F if you are preparing another machine or the link is down", ip, ownAddresses())
		}
	}
	return nil
}

// ownAddresses are the machine's addresses in words: those that others can reach, or
// else all.
func ownAddresses() string {
	var far, all []string
	for _, ip := range ownaddress.All() {
		all = append(all, ip.String())
		if ip.IsGlobalUnicast() {
			far = append(far, ip.String())
		}
	}
	switch {
	case len(far) > 0:
		return strings.Join(far, ", ")
	case len(all) > 0:
		return strings.Join(all, ", ")
	}
	return "none"
}
