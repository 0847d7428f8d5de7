package balance

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/nft"
	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// Only the director runs checks. A backup whose firewall drops them looks well until it takes over, and then fails
// every server.

// droppedChecks finds the chains that drop this node's checks of servers on other machines, or their answers.
func droppedChecks(rules *nft.Ruleset, l layout, sites []Site) (out []Objection) {
	var found objections
	spared := map[string]bool{} // the virtual servers that keep a server
	for in := range inspections(rules, l, sites, &found) {
		for _, server := range in.Members(in.site.Instances) {
			if in.reaches(server) && in.checksPass(server) {
				spared[in.site.Resource] = true
			}
		}
	}
	for _, o := range found {
		cause, where := o.cause()
		servers := distinct(slices.Concat(o.passages[untranslated], o.passages[following]), func(p passage) string { return p.server.String() })
		text := fmt.Sprintf("%s drops the checks of %s to %s, so this node as director fails those servers: add %s %s",
			cause, plain.Few(o.resources, 4), plain.Few(servers, 3), o.remedies(), where)
		stops := slices.DeleteFunc(o.stops, func(resource string) bool { return spared[resource] })
		out = append(out, Objection{Text: plain.OneLine(text), Resources: o.resources, Stops: stops, Certain: true})
	}
	return out
}

// checksPass notes what drops the checks of one server, and reports whether nothing does.
func (in *inspection) checksPass(server Server) bool {
	passes := true
	for _, c := range in.Checks {
		at := c.Resolve(in.Target(server))
		host, err := netip.ParseAddr(at.Host)
		if c.Kind == check.Exec || err != nil || in.isLocal(host) {
			continue
		}
		link := in.layout.linkTo(in.site, host)
		own := slices.IndexFunc(in.layout.attached, func(a attachment) bool {
			return a.link == link && a.Addr().Is4() == host.Is4() && !a.Addr().IsLinkLocalUnicast()
		})
		if own < 0 {
			continue
		}
		from, to := netip.AddrPortFrom(in.layout.attached[own].Addr(), unnamed(host).Port()), netip.AddrPortFrom(host, uint16(at.Port))
		p := passage{listen: Listen{Protocol: table.TCP}, virtual: to, server: to}
		if c.Kind == check.DNS {
			p.listen.Protocol = table.UDP
		}
		question := nft.Packet{
			Hook: nft.Output, Protocol: p.listen.Protocol, SYN: true, New: true, Out: link, IsLocal: in.isLocal,
			Original: nft.Ends{From: from, To: to}, Reply: nft.Ends{From: to, To: from},
		}
		answer := question
		answer.Hook, answer.ACK, answer.New, answer.IsReply, answer.In, answer.Out = nft.Input, true, false, true, link, nft.Link{}
		for _, l := range []leg{{question, untranslated}, {answer, following}} {
			if fate := in.rules.Trace(l.Packet); fate.Outcome == nft.Dropped {
				in.found.add(in.site.Resource, fate, l.part, p)
				passes = false
			}
		}
	}
	return passes
}
