package lookup

import (
	"net/netip"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// addressParams name the parameter with the address, by the type of the agent.
var addressParams = map[string]string{"vip": "ip", "IPaddr2": "ip", "IPaddr": "ip", "IPv6addr": "ipv6addr"}

// AddressParam names the parameter whose address an agent puts on a node, or is "".
func AddressParam(agentType string) string { return addressParams[agentType] }

// Address is the address in a parameter, without the length of its prefix. It is "" if the value is
// anything else, such as the name of a secret, or if a rule chooses it.
func Address(sets []policy.NVSet, param string) string {
	value := static.Lookup(sets, param)
	text, _, _ := strings.Cut(value.Text, "/")
	address, err := netip.ParseAddr(text)
	if err != nil || param == "" || value.Varies() {
		return ""
	}
	return address.WithZone("").String()
}
