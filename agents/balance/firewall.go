package balance

import (
	"context"
	"fmt"
	"iter"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/nft"
	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// Checks start on the director, and clients' packets pass through it. So a firewall can stop all clients while every
// check passes. To notice that, imagined packets of clients and servers are taken through the node's ruleset.
//
// Invariant: an objection is certain only if no client gets through that the rules name, and none that they do not.
// An allow list is no fault.

// Firewall says what this node's firewall would do wrong if the node were the director of these virtual servers, and
// what it does wrong to the peers.
func Firewall(sites []Site, peers ...Peer) []Objection {
	k := &nft.Kernel{}
	if len(sites)+len(peers) == 0 || k.Available() != nil {
		return nil
	}
	rules, err := k.Ruleset()
	var l layout
	if err == nil {
		l, err = readLayout()
	}
	if err != nil {
		return []Objection{{Text: "the firewall could not be analyzed: " + err.Error()}}
	}
	return slices.Concat(shutOut(rules, l, peers), judgeFirewall(rules, l, sites), droppedChecks(rules, l, sites), legacyTables(),
		strictTracking(sites), savedTables("/etc/nftables.conf", "/etc/sysconfig/nftables.conf"))
}

// FirewallGeneration changes whenever the ruleset of nftables does.
func FirewallGeneration() uint32 {
	n, _ := (&nft.Kernel{}).Generation() // without nftables nothing changes
	return n
}

// WatchFirewall calls changed after each change of the ruleset by others, until ctx ends. changed must not block.
func WatchFirewall(ctx context.Context, changed func()) error {
	run, err := (&nft.Kernel{}).ForeignEvents(ctx, changed)
	if err != nil {
		return err
	}
	return run()
}

func legacyTables() []Objection {
	for _, file := range []string{"/proc/net/ip_tables_names", "/proc/net/ip6_tables_names"} {
		if names, _ := os.ReadFile(file); slices.Contains(strings.Fields(string(names)), "filter") {
			return []Objection{{Text: "iptables-legacy is loaded, and its rules could not be analyzed: verify manually that clients can connect to each virtual server"}}
		}
	}
	return nil
}

// strictTracking finds a kernel that tracks no connection from its middle, as a new director must.
func strictTracking(sites []Site) []Objection {
	if text, _ := os.ReadFile("/proc/sys/net/netfilter/nf_conntrack_tcp_loose"); strings.TrimSpace(string(text)) != "0" {
		return nil
	}
	var names []string
	for _, site := range sites {
		if s, problems := Parse(site.Params); problems == nil && s.Adopts() {
			names = append(names, site.Resource)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []Objection{{Resources: names, Certain: true, Text: fmt.Sprintf(
		"established connections of %s will hang when this node takes them over: set net.netfilter.nf_conntrack_tcp_loose = 1", plain.Few(names, 4))}}
}

var savedTable = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?m)^table inet (holdfast[-.]\S+) \{`) })

// savedTables finds this agent's tables in the files that are loaded at boot, as 'nft list ruleset' writes them.
func savedTables(files ...string) (out []Objection) {
	for _, file := range files {
		text, _ := os.ReadFile(file) // a file that is absent has none
		if m := savedTable().FindSubmatch(text); m != nil {
			out = append(out, Objection{Certain: true, Text: fmt.Sprintf(
				"%s contains the table %q, so the next boot may fail to load the firewall: remove all holdfast* tables from that file", file, m[1])})
		}
	}
	return out
}

func judgeFirewall(rules *nft.Ruleset, l layout, sites []Site) []Objection {
	var found objections
	serves, unreached := map[string]bool{}, map[string][]string{}
	for in := range inspections(rules, l, sites, &found) {
		in.imagineClients()
		servers := in.Members(in.site.Instances)
		if in.Sorry != nil && in.AllFailed != Refuse {
			servers = append(slices.Clip(servers), *in.Sorry)
		}
		for _, listen := range in.Listen {
			for _, port := range slices.Compact([]uint16{listen.First, listen.Last}) {
				in.port(listen, netip.AddrPortFrom(in.Address, port), servers)
			}
		}
		for _, server := range in.Members(in.site.Instances) {
			if at := server.Endpoint(); !in.reached[server] {
				unreached[in.site.Resource] = append(unreached[in.site.Resource], at)
			} else if !slices.Contains(in.site.Idle, at) {
				serves[in.site.Resource] = true
			}
		}
	}
	out := found.sentences()
	for i, o := range out {
		out[i].Unreached = map[string][]string{}
		for _, resource := range o.Stops {
			out[i].Unreached[resource] = unreached[resource]
			if !serves[resource] {
				out[i].Ends = append(out[i].Ends, resource)
			}
		}
	}
	return out
}

// inspection judges the firewall for one virtual server.
type inspection struct {
	Service
	site   Site
	rules  *nft.Ruleset
	layout layout
	found  *objections

	anybody  caller            // a client that no rule names
	callers  []caller          // that interface, and those that rules may treat differently
	untried  bool              // the rules name more of them
	reached  map[Server]bool   // by some client, at some port
	hopeless map[nft.Fate]bool // what has stopped all of them at the port in hand
}

// inspections are those of the sites whose parameters are right.
func inspections(rules *nft.Ruleset, l layout, sites []Site, found *objections) iter.Seq[*inspection] {
	return func(yield func(*inspection) bool) {
		for _, site := range sites {
			if s, problems := Parse(site.Params); problems == nil && !yield(&inspection{Service: s, site: site, rules: rules, layout: l, found: found, reached: map[Server]bool{}}) {
				return
			}
		}
	}
}

// caller is an imagined client.
type caller struct {
	address   netip.AddrPort
	link      nft.Link
	aside     bool // it is in another network of this node than the virtual address, as the servers are
	excessive bool
}

// passage is an imagined connection.
type passage struct {
	caller
	listen          Listen
	virtual, server netip.AddrPort
	local           bool // the server is on the director
	sorry           bool
	out, back       nft.Link
}

// unnamed is an address of the same family and a port that no rule is likely to name. Those for documentation are
// on block lists.
func unnamed(like netip.Addr) netip.AddrPort {
	if like.Is4() {
		return netip.MustParseAddrPort("11.213.57.91:47913")
	}
	return netip.MustParseAddrPort("[2e5b:91c7::5b]:47913")
}

func (in *inspection) isLocal(a netip.Addr) bool {
	return a == in.Address || in.layout.has(a) || slices.Contains(in.site.Floating, a)
}

func (in *inspection) imagineClients() {
	const most = 256
	in.anybody = caller{address: unnamed(in.Address), link: in.layout.floatingLink(in.site, in.Address)}
	in.callers = []caller{in.anybody}
	front, _ := in.layout.neighbouring(in.Address)
	addresses := in.rules.Sources(in.Address)
	for _, at := range in.layout.attached {
		if in.reaches(Server{Address: at.Addr()}) {
			addresses = slices.Insert(addresses, 0, at.Masked().Addr())
		}
	}
	in.untried = len(addresses) > most
	for _, a := range addresses[:min(len(addresses), most)] {
		c := caller{address: netip.AddrPortFrom(a, in.anybody.address.Port()), link: in.anybody.link}
		if link, found := in.layout.neighbouring(a); found && link != front && !in.layout.together(a, in.Address) {
			c.link, c.aside = link, true
		}
		if !in.isLocal(a) {
			in.callers = append(in.callers, c)
		}
	}
}

// port judges the connections to one port of the virtual address.
func (in *inspection) port(listen Listen, virtual netip.AddrPort, servers []Server) {
	direct := passage{caller: in.anybody, listen: listen, virtual: virtual, server: virtual, local: true}
	in.hopeless = map[nft.Fate]bool{}
	if in.Method != table.NAT { // IPVS takes packets after the input chain
		passes := in.judge(direct)
		for _, server := range servers {
			in.reached[server] = in.reached[server] || passes
		}
		return
	}
	var all []passage
	for _, server := range servers {
		p := direct
		p.server, p.local = server.addrPort(), in.isLocal(server.Address)
		p.sorry = in.Sorry != nil && server == *in.Sorry
		if server.Port == 0 {
			p.server = netip.AddrPortFrom(server.Address, virtual.Port())
		}
		if in.reaches(server) {
			p.out, p.back = in.layout.linkTo(in.site, server.Address), in.layout.linkFrom(in.site, in.Service, server.Address)
			all = append(all, p)
			in.reached[server] = in.judge(p) || in.reached[server]
		}
	}
	in.bypassed(direct, all)
}

// leg is a packet, with what it is to its connection.
type leg struct {
	nft.Packet
	part part
}

// opening is the first packet of a connection.
func (in *inspection) opening(p passage) nft.Packet {
	first := nft.Packet{
		Hook: nft.Forward, Protocol: p.listen.Protocol, SYN: true, New: true, In: p.link, Out: p.out, Excessive: p.excessive, IsLocal: in.isLocal,
		Original: nft.Ends{From: p.address, To: p.virtual}, Reply: nft.Ends{From: p.server, To: p.address},
	}
	if p.local {
		first.Hook, first.Out = nft.Input, nft.Link{}
		first.IsLocal = func(a netip.Addr) bool { return a == p.server.Addr() || in.isLocal(a) }
	}
	return first
}

// legs are the packets of an ordinary connection. It begins with its first packet at two hooks.
func (in *inspection) legs(p passage) []leg {
	first := in.opening(p)
	arriving, later := first, first
	arriving.Hook, arriving.Out = nft.Prerouting, nft.Link{}
	if in.Method != table.NAT {
		return []leg{{arriving, untranslated}, {first, untranslated}}
	}
	later.SYN, later.ACK, later.New = false, true, false
	if in.Return == table.Masquerade && !p.local {
		later.Reply.To = netip.AddrPortFrom(in.Address, p.address.Port()) // it stands for the director's address
	}
	answer := later
	answer.SYN, answer.IsReply, answer.In, answer.Out = true, true, p.back, p.link
	if p.local {
		answer.Hook, answer.In = nft.Output, nft.Link{}
	}
	return []leg{{arriving, early}, {first, translated}, {answer, following}, {later, following}}
}

// takeoverLegs are those of a connection that began with another director: the client sends first, or the server.
func (in *inspection) takeoverLegs(p passage) []leg {
	if in.Method != table.NAT || in.Return != table.Route || p.listen.Protocol != table.TCP || p.local {
		return nil
	}
	client := in.opening(p)
	client.SYN, client.ACK = false, true
	server := client
	server.In, server.Out, server.Original, server.Reply = p.back, p.link, client.Reply, nft.Ends{From: p.address, To: p.server}
	answer := client
	answer.New, answer.IsReply, answer.Original, answer.Reply = false, true, client.Reply, client.Original
	return []leg{{client, adoptedFromClient}, {server, adoptedFromServer}, {answer, adoptedAnswer}}
}

// fate is the worst that happens to a connection's first packet.
func (in *inspection) fate(p passage) (worst nft.Fate) {
	for _, l := range in.legs(p)[:2] {
		if f := in.rules.Trace(l.Packet); f.Outcome > worst.Outcome && worst.Outcome <= nft.Unclear {
			worst = f
		}
	}
	return worst
}

// elsewhere is the first packet of the client to another address and port, on the same way.
func (in *inspection) elsewhere(p passage) nft.Fate {
	p.virtual = netip.AddrPortFrom(unnamed(in.Address).Addr().Next(), p.address.Port())
	p.server = p.virtual
	return in.rules.Trace(in.opening(p))
}

// judge notes what harms a connection, and reports whether it may be made.
func (in *inspection) judge(p passage) bool {
	if fate := in.fate(p); fate.Outcome > nft.Unclear && !in.hopeless[fate] {
		admitted, found := in.admitted(p, fate)
		if in.hopeless[fate] = !found; found {
			p = admitted
		}
	}
	stopped := false
	for _, l := range slices.Concat(in.legs(p), in.takeoverLegs(p)) {
		if fate := in.rules.Trace(l.Packet); fate.Outcome != nft.Passes {
			if in.untried && in.hopeless[fate] {
				fate.Outcome = nft.Unclear
			}
			in.found.add(in.site.Resource, fate, l.part, p)
			stopped = stopped || l.part <= following && fate.Outcome != nft.Unclear
		}
	}
	return !stopped
}

// admitted looks for a client on an allow list, given what has stopped the others. A rule that admits an address to
// everything, such as that for the servers' own way out, is hardly meant for the virtual server.
func (in *inspection) admitted(p passage, stopped nft.Fate) (admitted passage, found bool) {
	aimed := stopped.Handle != 0 && in.elsewhere(p) != stopped // that rule is about this service
	for _, p.caller = range in.callers[1:] {
		switch {
		case p.aside && !aimed, in.fate(p).Outcome > nft.Unclear:
		case aimed || in.elsewhere(p).Outcome != nft.Passes:
			in.found.add(in.site.Resource, stopped, listed, p)
			return p, true
		case !found:
			admitted, found = p, true
		}
	}
	if found {
		in.found.add(in.site.Resource, stopped, forFew, admitted)
	}
	return admitted, found
}

// bypassed looks for rules of the input hook that keep a client from the virtual address, as they did with IPVS,
// while that client does reach a server. Unless they name the address, they may be meant for the node's own services.
func (in *inspection) bypassed(direct passage, real []passage) {
	greedy := in.anybody
	greedy.excessive = true
	input := func(c caller, to netip.AddrPort) nft.Fate {
		p := direct
		p.caller, p.virtual, p.server = c, to, to
		return in.rules.Trace(in.opening(p))
	}
	other := unnamed(in.Address)
	differs := func(c caller, control netip.AddrPort) bool {
		here, there := input(c, direct.virtual).Outcome, input(c, control).Outcome
		return here != there && here != nft.Unclear && there != nft.Unclear
	}
	byAddress := func(c caller) bool {
		return differs(c, netip.AddrPortFrom(other.Addr().Next(), direct.virtual.Port()))
	}
	byPort := func(c caller) bool {
		return differs(c, netip.AddrPortFrom(in.Address, other.Port()))
	}
	for _, c := range append(slices.Clip(in.callers), greedy) {
		fate := input(c, direct.virtual)
		if fate.Outcome != nft.Dropped {
			continue
		}
		i := slices.IndexFunc(real, func(p passage) bool { // what stops all clients is to be mended, and must not hide this
			p.caller = c
			return !p.sorry && (in.fate(p).Outcome == nft.Passes || in.hopeless[in.fate(p)] && !p.local)
		})
		if i < 0 {
			continue
		}
		concerned := []caller{c}
		if c == in.anybody { // the rule about the service may be the one that admits the others
			concerned = in.callers
		}
		if slices.ContainsFunc(concerned, byAddress) {
			in.found.add(in.site.Resource, fate, bypassing, real[i])
		} else if c != in.anybody || slices.ContainsFunc(concerned, byPort) {
			in.found.add(in.site.Resource, fate, perhapsBypassing, real[i])
		}
		if c == in.anybody {
			return
		}
	}
}
