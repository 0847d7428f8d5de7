package config

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
)

// coordination reads the block that opens the store for applications.
func (d *decoder) coordination(b instance) {
	if first := d.out.Cluster.CoordinationPos; d.out.Cluster.Coordination != nil {
		d.errorf(b.head(), syntax.WrittenTwice, "Duplicate block", "only one coordination block is allowed; the first is at %s:%d", first.File, first.Line)
		return
	}
	c := &settings.Coordination{Listen: d.loopbacks(b.block), Limits: d.storeLimits(b.block), Capacity: d.storeCapacity(b.block)}
	c.DNS, c.Domain = d.nameServers(b.block, c.Listen), d.domain(b.block)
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
func (d *decoder) loopbacks(b *block) (out []string) {
	for _, text := range b.texts("listen") {
		switch a, err := netip.ParseAddrPort(text); {
		case err != nil || a.Port() == 0:
			d.errorf(b.rangeOf("listen"), syntax.WrongValue, "Wrong address", "%q is not an address with a port; write for example \"127.0.0.1:2379\"", text)
		case !a.Addr().IsLoopback():
			d.errorf(b.rangeOf("listen"), syntax.WrongValue, "Wrong address", "%q is not a loopback address; for clients on other machines, add an etcd block with tls-port, or with port and allow", text)
		case !slices.Contains(out, a.String()):
			out = append(out, a.String())
		}
	}
	return out
}

// nameServers reads where DNS is answered. Two sockets can not share an address, so none may overlap another.
func (d *decoder) nameServers(b *block, listen []string) (out []string) {
	for _, text := range b.texts("dns") {
		a, err := netip.ParseAddrPort(text)
		a = netip.AddrPortFrom(a.Addr().Unmap(), a.Port())
		taken := slices.Concat(listen, out)
		switch i := slices.IndexFunc(taken, func(other string) bool { return overlap(a, netip.MustParseAddrPort(other)) }); {
		case err != nil || a.Port() == 0 || a.Addr().IsMulticast():
			d.errorf(b.rangeOf("dns"), syntax.WrongValue, "Wrong address", "%q is not an address with a port; write for example \"127.0.0.1:53\"", text)
		case slices.Contains(out, a.String()):
		case i >= 0:
			d.errorf(b.rangeOf("dns"), syntax.WrongValue, "Wrong address", "cannot listen on both %q and %q; remove one, or give it another port", text, taken[i])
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

func (d *decoder) domain(b *block) string {
	written := b.text("domain")
	name := strings.ToLower(strings.TrimSuffix(written, "."))
	if written != "" && (len(name) > settings.MaxDomain || !remoteHost().MatchString(name)) {
		d.errorf(b.rangeOf("domain"), syntax.WrongName, "Wrong name", "%q is not a domain of at most %d characters; write for example \"prod.internal\"", written, settings.MaxDomain)
		return ""
	}
	return name
}

func (d *decoder) space(b *block, earlier []settings.Space) settings.Space {
	s := settings.Space{Prefix: b.label(0), Limits: d.storeLimits(b), Clients: b.texts("clients")}
	if s.Prefix == "" {
		d.errorf(b.LabelRanges[0], syntax.WrongName, "Wrong name", "a space needs a prefix, such as \"/service/\"")
	} else if i := slices.IndexFunc(earlier, s.Overlaps); i >= 0 {
		d.errorf(b.LabelRanges[0], syntax.DuplicateName, "Overlapping spaces", "the same key could belong to both %q and %q; key spaces must not overlap", s.Prefix, earlier[i].Prefix)
	}
	b.done()
	return s
}

func (d *decoder) storeLimits(b *block) settings.Limits {
	return settings.Limits{
		Quota:           b.size("quota", settings.MinQuota, settings.MaxQuota),
		WritesPerSecond: int64(b.integer("writes-per-second", 0, 1, 1_000_000)),
		BytesPerSecond:  b.size("bytes-per-second", 1<<10, 1<<30),
	}
}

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

// limitTexts passes the limits that are set to put, sizes with quotes around them.
func limitTexts(l settings.Limits, quote func(string) string, put func(name, value string)) {
	if l.Quota != 0 {
		put("quota", quote(bytesize.Text(l.Quota)))
	}
	if l.WritesPerSecond != 0 {
		put("writes-per-second", strconv.FormatInt(l.WritesPerSecond, 10))
	}
	if l.BytesPerSecond != 0 {
		put("bytes-per-second", quote(bytesize.Text(l.BytesPerSecond)))
	}
}

func (w *writer) coordination(c *settings.Coordination) {
	if c == nil {
		return
	}
	w.open("coordination")
	if len(c.Listen) > 0 {
		w.raw("listen", textList(c.Listen))
	}
	if len(c.DNS) > 0 {
		w.raw("dns", textList(c.DNS))
	}
	if c.Domain != "" {
		w.raw("domain", quoted(c.Domain))
	}
	limitTexts(c.Limits, quoted, w.raw)
	capacityTexts(c.Capacity, quoted, w.raw)
	for _, s := range c.Spaces {
		w.open("space", s.Prefix)
		limitTexts(s.Limits, quoted, w.raw)
		if len(s.Clients) > 0 {
			w.raw("clients", textList(s.Clients))
		}
		w.close()
	}
	if c.Etcd != nil {
		w.open("etcd")
		etcdTexts(c.Etcd, quoted, textList, w.raw)
		w.close()
	}
	if c.ZooKeeper != nil {
		w.open("zookeeper")
		zooKeeperTexts(c.ZooKeeper, quoted, w.raw)
		w.zooKeeperAccess(c)
		w.close()
	}
	w.close()
}

func (l *listing) coordination() {
	c := l.d.Cluster.Coordination
	if c == nil {
		return
	}
	o := l.add("coordination", "coordination", l.d.Cluster.CoordinationPos)
	o.arg("listen", strings.Join(c.Listen, ", "))
	o.arg("dns", strings.Join(c.DNS, ", "))
	o.arg("domain", c.Domain)
	limitTexts(c.Limits, strings.Clone, o.arg)
	capacityTexts(c.Capacity, strings.Clone, o.arg)
	if c.Etcd != nil {
		join := func(list []string) string { return strings.Join(list, ", ") }
		etcdTexts(c.Etcd, strings.Clone, join, func(name, value string) { o.arg("etcd."+name, value) })
	}
	if c.ZooKeeper != nil {
		zooKeeperTexts(c.ZooKeeper, strings.Clone, func(name, value string) { o.arg("zookeeper."+name, value) })
		listZooKeeperAccess(c, o.arg)
	}
	for _, s := range c.Spaces {
		space := "space." + s.Prefix
		o.arg(space, strconv.Quote(s.Prefix))
		limitTexts(s.Limits, strings.Clone, func(name, value string) { o.arg(space+"."+name, value) })
		o.arg(space+".clients", strings.Join(s.Clients, ", "))
	}
}
