package config

import (
	"net/netip"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/policy"
)

const defaultSitePort = 7413

func siteArguments(p *protocol.Peer) table {
	return table{
		arg("ticket", &p.Ticket, asText),
		arg("nodes", &p.Nodes, asList),
		arg("port", &p.Port, betweenOr(1, 65535, defaultSitePort)),
		arg("certificate", &p.Certificate, scalarType((*block).siteCertificate, strings.Clone, secretText)),
	}
}

// site reads the block that describes the other site.
func (d *decoder) site(b instance) {
	c := &d.out.Cluster
	if c.Site != nil {
		d.errorf(b.head(), syntax.WrittenTwice, "Duplicate block", "only one site block is allowed, for the other site; the first is at %s:%d", c.SitePos.File, c.SitePos.Line)
		return
	}
	c.SitePos, c.Site = posOf(b.head()), &protocol.Peer{Name: b.name}
	siteArguments(c.Site).read(b.block)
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
func (b *block) siteCertificate(name string) string {
	if at := b.attr(name); at != nil {
		value, ok := b.d.scalar(at.Expr, b.ctx)
		if _, secret, isRef := secretref.Parse(value.param()); isRef || !ok {
			return secret
		}
	}
	b.d.errorf(b.head(), syntax.WrongValue, "No certificate", "store a client certificate of the other site with 'crm secret set NAME', and write certificate = secret(\"NAME\")")
	return ""
}
