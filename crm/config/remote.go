package config

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/change/syntax"
)

// maxRemoteNames bounds the listeners of a node and the size of the authority's certificate.
const maxRemoteNames = 256

var remoteHost = regexp.MustCompile(`^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)*[a-z]([a-z0-9-]{0,61}[a-z0-9])?$`)

// remoteAccess reads whether, and under which further names, nodes serve HTTPS for people.
func (d *decoder) remoteAccess(b *block) {
	c := &d.out.Cluster
	on, given := parseBool(b.boolean("remote-access"))
	c.NoRemoteAccess = given && !on
	names := b.texts("remote-names")
	if len(names) > maxRemoteNames {
		d.errorf(b.rangeOf("remote-names"), syntax.TooLarge, "Too many names", "remote-names has %d entries; at most %d are possible", len(names), maxRemoteNames)
		return
	}
	for _, written := range names {
		name := strings.ToLower(strings.TrimSuffix(written, "."))
		if a, err := netip.ParseAddr(name); err == nil && a.Zone() == "" && !a.IsUnspecified() && !a.IsMulticast() {
			name = a.Unmap().String()
		} else if len(name) > 253 || !remoteHost.MatchString(name) {
			d.errorf(b.rangeOf("remote-names"), syntax.WrongName, "Wrong name", "%q in remote-names is neither a host name nor the address of one host; write it without https://, port or prefix length", written)
			continue
		}
		if !slices.Contains(c.RemoteNames, name) {
			c.RemoteNames = append(c.RemoteNames, name)
		}
	}
}
