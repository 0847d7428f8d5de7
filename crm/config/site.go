package config

import (
	"net/netip"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/policy"
)

const defaultSitePort = 7413

// site reads the block that describes the other site.
func (d *decoder) site(b instance) {
	c := &d.out.Cluster
	if c.Site != nil {
		d.errorf(b.head(), syntax.WrittenTwice, "Duplicate block", "only one site block is allowed, for the other site; the first is at %s:%d", c.SitePos.File, c.SitePos.Line)
		return
	}
	c.SitePos, c.Site = posOf(b.head()), &protocol.Peer{
		Name: b.name, Ticket: b.text("ticket"), Nodes: b.texts("nodes"), Port: b.integer("port", defaultSitePort, 1, 65535), Certificate: d.siteCertificate(b),
	}
	if !validNode(b.name) {
		d.errorf(b.head(), syntax.WrongName, "Wrong name", "%q cannot be the name of a site; use the name of the other cluster", b.name)
	}
	if !policy.ValidTicketName(c.Site.Ticket) {
		d.errorf(b.head(), syntax.WrongValue, "No ticket", "name the ticket that the primary site holds, as in ticket = \"main\"")
	}
	if len(c.Site.Nodes) == 0 {
		d.errorf(b.head(), syntax.WrongValue, "No nodes", "list the addresses of the other site's nodes, as in nodes = [\"10.1.0.11\", \"10.1.0.12\"]")
	}
	for _, host := range c.Site.Nodes {
		if _, err := netip.ParseAddr(host); err != nil && !remoteHost().MatchString(strings.ToLower(host)) {
			d.errorf(b.rangeOf("nodes"), syntax.WrongValue, "Wrong host", "%q is not a host name or an IP address without a port", host)
		}
	}
	b.done()
}

// siteCertificate returns the name of a secret. The certificate includes a private key, which must stay out of the log.
func (d *decoder) siteCertificate(b instance) string {
	if at := b.attr("certificate"); at != nil {
		value, ok := d.scalar(at.Expr, b.ctx)
		if _, name, isRef := secretref.Parse(value.param()); isRef || !ok {
			return name
		}
	}
	d.errorf(b.head(), syntax.WrongValue, "No certificate", "store a client certificate of the other site with 'crm secret set NAME', and write certificate = secret(\"NAME\")")
	return ""
}

func (w *writer) site(p *protocol.Peer) {
	if p == nil {
		return
	}
	w.open("site", p.Name)
	w.raw("ticket", quoted(p.Ticket))
	w.raw("nodes", textList(p.Nodes))
	if p.Port != defaultSitePort {
		w.raw("port", strconv.Itoa(p.Port))
	}
	w.raw("certificate", "secret("+quoted(p.Certificate)+")")
	w.close()
}

func (l *listing) site() {
	if p := l.d.Cluster.Site; p != nil {
		o := l.add("site", p.Name, l.d.Cluster.SitePos)
		o.arg("ticket", p.Ticket)
		o.arg("nodes", strings.Join(p.Nodes, ", "))
		o.arg("port", strconv.Itoa(p.Port))
		o.arg("certificate", p.Certificate)
	}
}
