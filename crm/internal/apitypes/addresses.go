package apitypes

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// AddressRequest changes the addresses of members. An empty one only finishes an interrupted change.
type AddressRequest struct {
	// Nodes has the addresses of some members in the order of the links, each as IP or IP:PORT.
	// The default port is the member's present one.
	Nodes      map[string][]string `json:"nodes,omitempty"`
	AddLink    bool                `json:"add-link,omitempty"`    // the addresses are appended to the present ones
	RemoveLink *int                `json:"remove-link,omitempty"` // from all members, numbered from 0
	Force      bool                `json:"force,omitempty"`
}

// Resolve returns the complete addresses of each member that the request concerns.
func (r AddressRequest) Resolve(current map[string][]string) (map[string][]string, error) {
	if r.RemoveLink != nil {
		if len(r.Nodes) > 0 || r.AddLink {
			return nil, Errorf(BadRequest, "a link is removed from all members, and not together with other changes")
		}
		return withoutLink(current, *r.RemoveLink)
	}
	out := map[string][]string{}
	for _, node := range mapkeys.Sorted(r.Nodes) {
		old := current[node]
		if len(old) == 0 {
			return nil, Errorf(NoSuch, "there is no member %q", node)
		}
		var next []string
		if r.AddLink {
			next = slices.Clone(old)
		}
		for _, text := range r.Nodes[node] {
			address, err := memberAddress(text, old[min(len(next), len(old)-1)])
			switch {
			case err != nil:
				return nil, err
			case !slices.Contains(next, address):
				next = append(next, address)
			case !r.AddLink:
				return nil, Errorf(BadRequest, "%s is given twice for %s: each link needs its own address", address, node)
			}
		}
		if len(next) == 0 || len(next) > core.MaxLinks {
			return nil, Errorf(BadRequest, "%s would have %d addresses, but needs 1 to %d", node, len(next), core.MaxLinks)
		}
		if len(next) < len(old) {
			return nil, Errorf(BadRequest, "%s has %d links (%s): specify an address for each, or use 'crm cluster address --remove-link'", node, len(old), strings.Join(old, ", "))
		}
		out[node] = next
	}
	return out, checkFamilies(current, out)
}

// checkFamilies refuses addresses with which two members cannot communicate. Links are paired by their numbers.
func checkFamilies(current, wanted map[string][]string) error {
	all := maps.Clone(current)
	maps.Copy(all, wanted)
	for _, node := range mapkeys.Sorted(wanted) {
		for _, other := range mapkeys.Sorted(all) {
			shared := false
			for link := range min(len(all[node]), len(all[other])) {
				shared = shared || strings.HasPrefix(all[node][link], "[") == strings.HasPrefix(all[other][link], "[")
			}
			if !shared && len(all[other]) > 0 {
				return Errorf(BadRequest, "%s and %s would have no link on which both use IPv4 or both use IPv6: change both in one command", node, other)
			}
		}
	}
	return nil
}

func withoutLink(current map[string][]string, link int) (map[string][]string, error) {
	out := map[string][]string{}
	for _, node := range mapkeys.Sorted(current) {
		switch old := current[node]; {
		case link < 0 || link >= len(old):
		case len(old) == 1:
			return nil, Errorf(NotApplicable, "link 0 is the only link of %s: add another one first", node)
		default:
			out[node] = slices.Concat(old[:link], old[link+1:])
		}
	}
	if len(out) == 0 {
		return nil, Errorf(NoSuch, "no member has a link %d: see 'crm cluster links'", link)
	}
	return out, nil
}

// memberAddress returns text as IP:PORT. The default port is that of present.
func memberAddress(text, present string) (string, error) {
	at, err := netip.ParseAddrPort(text)
	if err != nil {
		ip, _ := netip.ParseAddr(strings.Trim(text, "[]"))
		old, _ := netip.ParseAddrPort(present)
		at = netip.AddrPortFrom(ip, old.Port())
	}
	ip := at.Addr().Unmap()
	if !ip.IsValid() || ip.IsUnspecified() || ip.IsMulticast() || at.Port() == 0 || strings.ContainsFunc(ip.Zone(), func(c rune) bool { return c <= ' ' || c > '~' }) {
		return "", Errorf(BadRequest, "%q is not the address of one machine, such as 10.0.0.1 or 10.0.0.1:7413 (names are not looked up)", text)
	}
	return netip.AddrPortFrom(ip, at.Port()).String(), nil
}

// AddressOwner returns another member that has or will have one of a node's wanted addresses, and that address.
// Members may share an IP address if their ports differ.
func AddressOwner(node string, current, wanted map[string][]string) (owner, address string) {
	for _, other := range mapkeys.Sorted(current) {
		for _, a := range wanted[node] {
			if other != node && (slices.Contains(current[other], a) || slices.Contains(wanted[other], a)) {
				return other, a
			}
		}
	}
	return "", ""
}

// Unaddressed reports whether this machine has none of the node's addresses.
func (c Cluster) Unaddressed() bool {
	return len(c.MissingAddresses) > 0 && len(c.MissingAddresses) == len(c.Addresses()[c.Self])
}

// AddressFault says which of the node's addresses this machine lacks, or is "".
func (c Cluster) AddressFault() string {
	if len(c.MissingAddresses) == 0 {
		return ""
	}
	remedy := "change it with 'crm cluster address'"
	if !c.Quorum || c.Unaddressed() && len(c.Members) > 1 {
		remedy = "stop the daemon and run 'crm cluster renumber'"
	}
	return "the machine does not have its cluster address " + strings.Join(c.MissingAddresses, ", ") + ": restore the address, or " + remedy
}

// WrongAddress names a member that answers at the address of another, or is "".
func (c Cluster) WrongAddress() string {
	for _, m := range c.Members {
		for _, l := range m.Links {
			if l.AnsweredBy != "" {
				return fmt.Sprintf("%s expects %s at %s, but %s answers there: stop the daemon on %[1]s and correct the addresses with 'crm cluster renumber'", c.Self, m.Name, l.Address, l.AnsweredBy)
			}
		}
	}
	return ""
}

// Isolation is a hint for a node that hears no other member, or "".
func (c Cluster) Isolation() string {
	if c.Starting || len(c.Members) < 2 || slices.ContainsFunc(c.Members, func(m Member) bool { return m.Name != c.Self && m.State == "up" }) {
		return ""
	}
	return "this node hears no member: if addresses have changed, see 'crm cluster renumber'"
}
