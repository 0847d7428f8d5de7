package config

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
)

func coordinationArguments(c *settings.Coordination) table {
	nameServers := func(b *block, name string) []string { return b.nameServers(name, c.Listen) }
	return slices.Concat(table{
		arg("listen", &c.Listen, asList.readBy((*block).loopbacks)),
		arg("dns", &c.DNS, asList.readBy(nameServers)),
		arg("domain", &c.Domain, asText.readBy((*block).domain)),
	}, limitArguments(&c.Limits), table{
		arg("max-request-size", &c.MaxRequestSize, sizeBetween(settings.DefaultRequestLimit, settings.MaxRequestLimit)),
		arg("max-txn-ops", &c.MaxTxnOps, between(settings.DefaultTxnLimit, settings.MaxTxnLimit)),
		arg("max-leases", &c.MaxLeases, between(1, 500_000)),
		arg("max-watches", &c.MaxWatches, between(1, 1_000_000)),
		arg("history", &c.History, scalarType((*block).historySeconds, secondsText, quoted)),
	})
}

// limitArguments apply to the whole store and to each space.
func limitArguments(l *settings.Limits) table {
	writeRate := func(b *block, name string) int64 { return int64(b.integer(name, 0, 1, 1_000_000)) }
	return table{
		arg("quota", &l.Quota, sizeBetween(settings.MinQuota, settings.MaxQuota)),
		arg("writes-per-second", &l.WritesPerSecond, scalarType(writeRate, numberText, plainText)),
		arg("bytes-per-second", &l.BytesPerSecond, sizeBetween(1<<10, 1<<30)),
	}
}

func spaceArguments(s *settings.Space) table {
	return append(limitArguments(&s.Limits), arg("clients", &s.Clients, asList))
}

// coordination reads the block that opens the store for applications.
func (d *decoder) coordination(b instance) {
	if first := d.out.Cluster.CoordinationPos; d.out.Cluster.Coordination != nil {
		d.errorf(b.head(), syntax.WrittenTwice, "Duplicate block", "only one coordination block is allowed; the first is at %s:%d", first.File, first.Line)
		return
	}
	c := &settings.Coordination{}
	coordinationArguments(c).read(b.block)
	if inner := b.one("zookeeper"); inner != nil && inner.labels() {
		c.ZooKeeper = d.zooKeeper(inner, c)
	}
	if inner := b.one("etcd"); inner != nil && inner.labels() {
		c.Etcd = d.etcd(inner, c)
	}
	d.out.Cluster.Coordination, d.out.Cluster.CoordinationPos = c, posOf(b.head())
	for _, inner := range b.blocks("space") {
		if len(c.Spaces) == settings.MaxSpaces {
			d.errorf(inner.head(), syntax.TooLarge, "Too many spaces", "at most %d key spaces are allowed", settings.MaxSpaces)
			break
		}
		if inner.labels("PREFIX") {
			c.Spaces = append(c.Spaces, d.space(inner, c.Spaces))
		}
	}
	b.done()
}

// loopbacks reads where clients need no certificate. Any other address would open the store to the network.
func (b *block) loopbacks(name string) (out []string) {
	for _, text := range b.texts(name) {
		switch a, err := netip.ParseAddrPort(text); {
		case err != nil || a.Port() == 0:
			b.d.errorf(b.rangeOf(name), syntax.WrongValue, "Wrong address", "%q is not an address with a port; write for example \"127.0.0.1:2379\"", text)
		case !a.Addr().IsLoopback():
			b.d.errorf(b.rangeOf(name), syntax.WrongValue, "Wrong address", "%q is not a loopback address; for clients on other machines, add an etcd block with tls-port, or with port and allow", text)
		case !slices.Contains(out, a.String()):
			out = append(out, a.String())
		}
	}
	return out
}

// nameServers reads where DNS is answered. Two sockets can not share an address, so none may overlap another.
func (b *block) nameServers(name string, listen []string) (out []string) {
	for _, text := range b.texts(name) {
		a, err := netip.ParseAddrPort(text)
		a = netip.AddrPortFrom(a.Addr().Unmap(), a.Port())
		taken := slices.Concat(listen, out)
		switch i := slices.IndexFunc(taken, func(other string) bool { return overlap(a, netip.MustParseAddrPort(other)) }); {
		case err != nil || a.Port() == 0 || a.Addr().IsMulticast():
			b.d.errorf(b.rangeOf(name), syntax.WrongValue, "Wrong address", "%q is not an address with a port; write for example \"127.0.0.1:53\"", text)
		case slices.Contains(out, a.String()):
		case i >= 0:
			b.d.errorf(b.rangeOf(name), syntax.WrongValue, "Wrong address", "cannot listen on both %q and %q; remove one, or give it another port", text, taken[i])
		default:
			out = append(out, a.String())
		}
	}
	return out
}

func overlap(a, b netip.AddrPort) bool {
	x, y := a.Addr(), b.Addr()
	return a.Port() == b.Port() && x.Is4() == y.Is4() && (x == y || x.IsUnspecified() || y.IsUnspecified())
}

func (b *block) domain(name string) string {
	written := b.text(name)
	domain := strings.ToLower(strings.TrimSuffix(written, "."))
	if written != "" && (len(domain) > settings.MaxDomain || !remoteHost().MatchString(domain)) {
		b.d.errorf(b.rangeOf(name), syntax.WrongName, "Wrong name", "%q is not a domain of at most %d characters; write for example \"prod.internal\"", written, settings.MaxDomain)
		return ""
	}
	return domain
}

func (d *decoder) space(b *block, earlier []settings.Space) settings.Space {
	s := settings.Space{Prefix: b.label(0)}
	spaceArguments(&s).read(b)
	if s.Prefix == "" {
		d.errorf(b.LabelRanges[0], syntax.WrongName, "Wrong name", "a space needs a prefix, such as \"/service/\"")
	} else if i := slices.IndexFunc(earlier, s.Overlaps); i >= 0 {
		d.errorf(b.LabelRanges[0], syntax.DuplicateName, "Overlapping spaces", "the same key could belong to both %q and %q; key spaces must not overlap", s.Prefix, earlier[i].Prefix)
	}
	b.done()
	return s
}

func (b *block) historySeconds(name string) int64 {
	text, history := b.duration(name, false)
	if text != "" && (history < time.Second || history%time.Second != 0) {
		b.d.errorf(b.rangeOf(name), syntax.WrongValue, "Wrong duration", "history must be a positive number of whole seconds; omit it to keep changes while there is room")
	}
	return int64(history / time.Second)
}

func numberText(n int64) string { return strconv.FormatInt(n, 10) }

func secondsText(n int64) string { return numberText(n) + "s" }

// size reads an amount of data; 0 if there is none.
func (b *block) size(name string, low, high int64) int64 {
	text := b.text(name)
	n, ok := bytesize.Parse(text)
	if text != "" && (!ok || n < uint64(low) || n > uint64(high)) {
		b.d.errorf(b.rangeOf(name), syntax.WrongValue, "Wrong size", "%s = %q: write a whole number with a unit, from %q to %q", name, text, bytesize.Text(low), bytesize.Text(high))
		return 0
	}
	return int64(n)
}

func (w *writer) coordination(c *settings.Coordination) {
	if c == nil {
		return
	}
	w.open("coordination")
	coordinationArguments(c).write(w)
	for _, s := range c.Spaces {
		w.block(spaceArguments(&s), "space", s.Prefix)
	}
	if c.Etcd != nil {
		w.block(etcdArguments(c.Etcd), "etcd")
	}
	if c.ZooKeeper != nil {
		w.zooKeeper(c)
	}
	w.close()
}

func (l *listing) coordination() {
	c := l.d.Cluster.Coordination
	if c == nil {
		return
	}
	o := l.add("coordination", "coordination", l.d.Cluster.CoordinationPos)
	coordinationArguments(c).list(o, "")
	if c.Etcd != nil {
		etcdArguments(c.Etcd).list(o, "etcd.")
	}
	if c.ZooKeeper != nil {
		o.zooKeeper(c)
	}
	for _, s := range c.Spaces {
		o.arg("space."+s.Prefix, strconv.Quote(s.Prefix))
		spaceArguments(&s).list(o, "space."+s.Prefix+".")
	}
}
