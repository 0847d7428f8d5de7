package config

import (
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

// zooKeeper reads where ZooKeeper's protocol is served. c has the other addresses of the coordination block.
func (d *decoder) zooKeeper(b *block, c *settings.Coordination) *settings.ZooKeeper {
	z := &settings.ZooKeeper{Port: b.integer("port", 0, 1, 65535), TLSPort: b.integer("tls-port", 0, 1, 65535)}
	if text := b.text("local"); text != "" {
		switch a, err := netip.ParseAddrPort(text); {
		case err != nil || a.Port() == 0 || !a.Addr().IsLoopback():
			d.errorf(b.rangeOf("local"), syntax.WrongValue, "Wrong address", "%q is not a loopback address with a port; write for example \"127.0.0.1:2181\", or set 'port' to accept clients on other machines", text)
		case slices.ContainsFunc(slices.Concat(c.Listen, c.DNS), func(other string) bool { return overlap(a, netip.MustParseAddrPort(other)) }):
			d.errorf(b.rangeOf("local"), syntax.WrongValue, "Wrong address", "%q is already used by the 'listen' or 'dns' setting; choose another port", text)
		default:
			z.Local = a.String()
		}
	} else if z.Port == 0 && z.TLSPort == 0 {
		d.errorf(b.head(), syntax.WrongValue, "No address", "specify where ZooKeeper clients connect: local = \"127.0.0.1:2181\", port or tls-port")
	}
	if z.Port != 0 && z.Port == z.TLSPort {
		d.errorf(b.rangeOf("tls-port"), syntax.WrongValue, "Wrong port", "port and tls-port must differ")
	}
	if text, longest := b.duration("max-session-timeout", false); longest >= settings.MinSessionTimeout*time.Millisecond && longest <= settings.LongestSessionTimeout*time.Millisecond {
		z.MaxSessionTimeout = int32(longest.Milliseconds())
	} else if text != "" {
		d.errorf(b.rangeOf("max-session-timeout"), syntax.WrongValue, "Wrong duration", "max-session-timeout must be between \"4s\" and \"1h\"")
	}
	b.done()
	return z
}

// zooKeeperTexts passes the arguments that are set to put, texts with quotes around them.
func zooKeeperTexts(z *settings.ZooKeeper, quote func(string) string, put func(name, value string)) {
	if z.Local != "" {
		put("local", quote(z.Local))
	}
	if z.Port != 0 {
		put("port", strconv.Itoa(z.Port))
	}
	if z.TLSPort != 0 {
		put("tls-port", strconv.Itoa(z.TLSPort))
	}
	if ms := int(z.MaxSessionTimeout); ms%1000 != 0 {
		put("max-session-timeout", quote(strconv.Itoa(ms)+"ms"))
	} else if ms != 0 {
		put("max-session-timeout", quote(strconv.Itoa(ms/1000)+"s"))
	}
}
