// Package reach determines which network addresses a resource needs to reach, and which nodes can reach them.
// It performs no I/O.
//
// A resource lists the addresses in its "reaches" meta-attribute. Each daemon pings them once a second and
// stores a [Result] for each in a node attribute, which resource placement and the status report use.
package reach

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// Meta is the name of the meta-attribute. Its value is IP addresses, separated by blanks.
const Meta = "reaches"

// maxAddresses bounds the addresses of one value.
const maxAddresses = 16

// Parse reads a value of the meta-attribute. Names are not allowed: a node that is cut off may have no name server.
func Parse(text string) (addresses []string, err error) {
	for word := range strings.FieldsSeq(text) {
		ip, err := netip.ParseAddr(word)
		switch ip = ip.Unmap(); {
		case err != nil:
			return nil, fmt.Errorf("%q is not an IP address such as 10.0.0.1 or 2001:db8::1", word)
		case ip.IsMulticast() || ip.IsUnspecified() || ip == netip.AddrFrom4([4]byte{255, 255, 255, 255}):
			return nil, fmt.Errorf("%s is not a unicast address", word)
		case ip.Is6() && ip.IsLinkLocalUnicast() && ip.Zone() == "":
			return nil, fmt.Errorf("%s requires an interface name, as in %[1]s%%eth0", word)
		case len(addresses) == maxAddresses:
			return nil, fmt.Errorf("the limit is %d addresses", maxAddresses)
		case !slices.Contains(addresses, ip.String()):
			addresses = append(addresses, ip.String())
		}
	}
	return addresses, nil
}

// Need is the addresses of a top-level resource and its parts.
type Need struct {
	Top       *policy.Resource
	Addresses []string // sorted
}

// Needs lists the resources that have addresses to reach. A default counts for those that say nothing themselves,
// but not for fence devices. Rules are ignored, since all nodes must be judged by the same addresses. c may be nil.
func Needs(c *policy.Config) (out []Need) {
	if c == nil {
		return nil
	}
	common := static.WrittenValues(c.ResourceDefaults, Meta)
	for i := range c.Resources {
		need := Need{Top: &c.Resources[i]}
		var texts []string
		for r := range static.Parts(need.Top) {
			own := static.WrittenValues(r.Meta, Meta)
			if own == nil {
				own = static.WrittenValues(static.Expanded(r, c).Meta, Meta)
			}
			texts = append(texts, own...)
		}
		if texts == nil && need.Top.Class != "stonith" {
			texts = common
		}
		for _, text := range texts {
			addresses, _ := Parse(text) // the decoder reports a wrong one
			need.Addresses = append(need.Addresses, addresses...)
		}
		if slices.Sort(need.Addresses); need.Addresses != nil {
			out = append(out, Need{need.Top, slices.Compact(need.Addresses)})
		}
	}
	return out
}

// Addresses are those of all needs, sorted.
func Addresses(needs []Need) (all []string) {
	for _, n := range needs {
		all = append(all, n.Addresses...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}
