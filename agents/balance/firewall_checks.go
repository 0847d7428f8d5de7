package balance

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/nft"
	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// A firewall that drops the director's checks says nothing about the servers, and clients take another way through it.
//
// Invariant: such a check fails no server. The server keeps its verdict, as when the check cannot be run.

// Heed tells the agent the latest objections to this node's firewall.
func (a *Agent) Heed(all []Objection) {
	unasked := map[netip.AddrPort]bool{}
	for _, o := range all {
		for _, at := range o.Unasked {
			unasked[at] = true
		}
	}
	a.unasked.Store(&unasked)
}

// UseSecrets tells the agent how to read the passwords of checks. Call it before the first operation.
func (a *Agent) UseSecrets(read func(name string) (string, error)) { a.secrets = read }

// ask runs a check of a server.
func (a *Agent) ask(ctx context.Context, c check.Check, server check.Target) check.Answer {
	answer, unasked := c.WithSecrets(a.secrets).Run(ctx, server), a.unasked.Load()
	if answer.OK || unasked == nil || !c.AsksPort() {
		return answer
	}
	at := c.Resolve(server)
	if host, err := netip.ParseAddr(at.Host); err == nil && (*unasked)[netip.AddrPortFrom(host, uint16(at.Port))] {
		answer.Unable, answer.Text = true, "this node's firewall drops the check"
	}
	return answer
}

// droppedChecks finds the chains that drop this node's checks of servers on other machines, or their answers.
func droppedChecks(rules *nft.Ruleset, l layout, sites []Site) (out []Objection) {
	var found objections
	for in := range inspections(rules, l, sites, &found) {
		for _, server := range in.Members(in.site.Instances) {
			if in.reaches(server) {
				in.traceChecks(server)
			}
		}
	}
	for _, o := range found {
		cause, where := o.cause()
		dropped := slices.Concat(o.passages[untranslated], o.passages[following])
		servers := distinct(dropped, func(p passage) string { return p.server.String() })
		text := fmt.Sprintf("%s drops the health checks from %s to %s, so this node cannot detect server failures: add %s %s",
			cause, plain.Few(o.resources, 4), plain.Few(servers, 3), o.remedies(), where)
		objection := Objection{Text: plain.OneLine(text), Resources: o.resources, Certain: true}
		for _, p := range dropped {
			objection.Unasked = append(objection.Unasked, p.server)
		}
		out = append(out, objection)
	}
	return out
}

// traceChecks notes what drops the checks of one server.
func (in *inspection) traceChecks(server Server) {
	for _, c := range in.Checks {
		at := c.Resolve(in.Target(server))
		host, err := netip.ParseAddr(at.Host)
		if !c.AsksPort() || err != nil || in.isLocal(host) {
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
		if c.ByUDP() {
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
			}
		}
	}
}
