package keepalived

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// maxListeners bounds what a virtual_server_group expands to.
const maxListeners = balance.MaxVirtualServers

// service is a virtual_server of keepalived for one address and port.
type service struct {
	*statement
	listen netip.AddrPort
	method string
}

// realServer is a server of a service.
type realServer struct {
	*statement
	address netip.AddrPort // as written
	weight  int
}

// virtualServers makes each virtual server a resource that runs with the group that has its address.
// As a member it would restart all later ones when it is added or removed.
func (t *translator) virtualServers() {
	lists, defined := t.named("virtual_server_group"), map[string]*statement{}
	for _, s := range (&statement{children: t.top}).all("virtual_server") {
		protocol := strings.ToLower(cmp.Or(t.value(s.last("protocol")), "tcp"))
		listeners := t.listeners(s, lists)
		if why := unsupported(s, protocol, listeners); why != "" {
			t.remark(s, "", "%s is left out: %s", s, why)
			s.dismiss()
			continue
		}
		if s.last("protocol") == nil {
			t.remark(s, "protocol UDP", "%s names no protocol, and is read as TCP. keepalived 2 defaults to UDP; if you need UDP, import again with:", s)
		}
		for _, listen := range listeners {
			key := protocol + " " + listen.String()
			if earlier := defined[key]; earlier != nil {
				t.fail(s, "the virtual server %s is already defined at %s", key, earlier.pos)
			}
			if defined[key] = s; t.err != nil {
				return
			}
			t.virtualServer(service{statement: s, listen: listen}, protocol)
		}
	}
}

func unsupported(s *statement, protocol string, listeners []netip.AddrPort) string {
	switch {
	case protocol != "tcp" && protocol != "udp":
		return "only TCP and UDP can be load-balanced"
	case len(listeners) == 0:
		return "a virtual server needs an address and a port, and cannot select by firewall mark"
	case slices.ContainsFunc(listeners, func(a netip.AddrPort) bool { return a.Port() == 0 }):
		return "a virtual server cannot listen on all ports; specify one port, import again, and add the other ports to 'listen'"
	case len(s.all("real_server")) == 0:
		return "it has no real_server"
	}
	return ""
}

// listeners are the addresses and ports of a virtual_server.
func (t *translator) listeners(s *statement, lists map[string]*statement) (found []netip.AddrPort) {
	switch {
	case !s.block:
		t.fail(s, "a { must follow %s", s)
		return nil
	case s.word(1) == "fwmark":
		return nil
	case s.word(1) != "group":
		return []netip.AddrPort{t.endpoint(s)}
	}
	list := lists[s.word(2)]
	if list == nil {
		t.fail(s, "there is no virtual_server_group %q", s.word(2))
		return nil
	}
	list.dismiss()
	for _, item := range list.children {
		if item.is("fwmark") {
			t.remark(item, "", "%s is left out: a virtual server cannot select by firewall mark", item)
			continue
		}
		first, last := t.addressRange(item)
		for ip := first; ip.IsValid() && ip.Compare(last) <= 0 && t.err == nil; ip = ip.Next() {
			if found = append(found, netip.AddrPortFrom(ip, t.port(item, item.word(1)))); len(found) > maxListeners {
				t.fail(item, "this expands to more than %d virtual servers", maxListeners)
			}
		}
	}
	return found
}

// addressRange reads an address, 192.0.2.1-9, 192.0.2.1-192.0.2.9 or 192.0.2.8/29.
func (t *translator) addressRange(item *statement) (first, last netip.Addr) {
	if network, err := netip.ParsePrefix(item.keyword()); err == nil {
		first = network.Masked().Addr()
		last = first
		for n := 0; n <= maxListeners && network.Contains(last.Next()); n++ {
			last = last.Next()
		}
		return first, last
	}
	from, to, ranged := strings.Cut(item.keyword(), "-")
	if first = t.address(item, from); !ranged {
		return first, first
	}
	if !strings.ContainsAny(to, ".:") {
		to = from[:strings.LastIndexAny(from, ".:")+1] + to
	}
	if last = t.address(item, to); last.Less(first) {
		t.fail(item, "the range %s ends before it begins", item.keyword())
	}
	return first, last
}

func (t *translator) virtualServer(s service, protocol string) {
	ports := fmt.Sprint(s.listen.Port())
	g, prefix := t.holders[s.listen.Addr().String()].group, "lb"
	if g != nil {
		prefix = g.name
	}
	name := t.name(prefix+"_"+protocol+ports, s.statement)
	b := newBlock("resource", "virtual_server", name)
	b.setText("address", s.listen.Addr().String())
	b.setText("listen", protocol+":"+ports)
	s.method = t.forwarding(b, s)
	servers := t.realServers(s, t.scheduling(b, s))
	t.whenServersFail(b, s, servers)
	checks := t.serverChecks(s, servers)
	b.requireNothing()
	if g != nil {
		b.set("with", "["+t.holders[s.listen.Addr().String()].vip+"]") // with the group, it would need every member
		meta := newBlock("meta")
		meta.set("resource-stickiness", 0) // a default of the cluster would add to the group's
		b.add(meta)
	}
	b.add(serverBlocks(s, servers)...)
	b.add(checks...)
	b.add(monitor())
	b.comments = takeComments(s.statement)
	if len(t.namespaces) > 0 {
		t.remark(s.statement, "", "%s: a virtual server runs in the node's default network namespace; net_namespace does not apply to it", s)
	}
	if g != nil {
		if lacking := slices.DeleteFunc(nodesOf(g.ranks), func(node string) bool { return slices.Contains(t.owners[s.statement], node) }); len(lacking) > 0 {
			t.remark(s.statement, "", "%s was not defined on %s. Now it runs on whichever node has its address", s, strings.Join(lacking, ", "))
		}
		t.output[s.statement] = append(t.output[s.statement], b, t.orderBefore(g, name, s.statement))
		for _, definition := range g.tracked {
			t.output[s.statement] = append(t.output[s.statement], t.afterFirstResults(name, s.statement, definition))
		}
		if len(t.nodes) > 1 { // so that the other nodes are not asked whether they could run it
			t.output[s.statement] = append(t.output[s.statement], t.confine(name, nodesOf(g.ranks), s.statement)...)
		}
		return
	}
	t.output[s.statement] = slices.Concat(t.output[s.statement], []*block{b}, t.confine(name, t.owners[s.statement], s.statement))
	t.remark(s.statement, `resource "vip" "NAME" { ip = "ADDRESS" }`, "%s: no vrrp_instance has this address. A virtual server "+
		"runs on one node only, so put it into a group, followed by a vip:", s)
}

// orderBefore starts a virtual server before its addresses: a node that has one and does not balance
// yet resets connections. The order is optional, so that the addresses stay when the virtual server stops.
func (t *translator) orderBefore(g *group, name string, s *statement) *block {
	b := newBlock("order", t.name(name+"_first", s))
	b.set("first", name)
	b.set("then", g.name)
	b.setText("kind", "Optional")
	return b
}

// forwarding translates lb_kind. With NAT, IPVS leaves the client's address, so the servers answer through the director.
func (t *translator) forwarding(b *block, s service) (method string) {
	kind := s.last("lb_kind", "lvs_method")
	method = map[string]string{"": "nat", "NAT": "nat", "DR": "direct", "TUN": "tunnel"}[strings.ToUpper(kind.word(1))]
	if method == "" {
		t.fail(kind, "%s %q is not NAT, DR or TUN", kind.keyword(), kind.word(1))
	}
	if kind.word(2) != "" && kind.word(3) != "ipip" {
		t.remark(kind, "", "%s: the tunnel now uses plain IP-in-IP encapsulation", kind)
	}
	b.setText("method", method, kind)
	if method == "nat" {
		b.setText("return", "route")
		t.remark(&statement{}, "", "NAT: connections to the servers now pass the firewall's forward chain instead of its input chain; run 'crm validate' on a node to list the affected rules")
	}
	return method
}

// scheduling translates lb_algo and persistence, and says whether the scheduler heeds weights.
func (t *translator) scheduling(b *block, s service) (weighted bool) {
	algorithm, persistence := s.last("lb_algo", "lvs_sched"), s.last("persistence_timeout")
	name := algorithm.word(1)
	bySource := (name == "sh" || name == "mh") && s.last("sh-port", "mh-port") == nil
	if bySource || persistence != nil && persistence.word(1) != "0" {
		b.set("sticky", true, persistence)
	}
	if persistence != nil && persistence.word(1) != "0" {
		t.remark(persistence, "", "%s becomes a hash of the client's address. When the set of servers changes, some clients switch to another server mid-session", persistence.keyword())
	}
	switch name {
	case "", "rr", "wrr", "sh", "mh":
	case "fo", "ovf":
		t.remark(algorithm, `sorry = "ADDRESS:PORT"`, "%s preferred the server with the highest weight. Now all servers get connections. To keep a server in reserve, replace its block and 'all-failed' with:", algorithm)
	default:
		t.remark(algorithm, "", "%s has no equivalent: new connections are distributed by a weighted hash, regardless of server load", algorithm)
	}
	return name != "rr" && name != "lc"
}

func (t *translator) realServers(s service, weighted bool) (servers []realServer) {
	defined := map[netip.AddrPort]*statement{}
	for _, rs := range s.all("real_server") {
		server := realServer{rs, t.endpoint(rs), t.weight(s, rs)}
		if earlier := defined[s.destination(server.address)]; earlier != nil {
			t.fail(rs, "the server %s is already defined at %s", hostPort(server.address), earlier.pos)
		}
		defined[s.destination(server.address)] = rs
		if !weighted {
			server.weight = min(server.weight, 1)
		}
		servers = append(servers, server)
	}
	return servers
}

// weight is that of a real server, or else the one that its virtual server has for all.
func (t *translator) weight(s service, server *statement) int {
	return t.number(cmp.Or(server.last("weight"), s.last("weight")), 1, 0, balance.MaxWeight)
}

// destination is where packets for a server go. Only NAT can change the port.
func (s service) destination(server netip.AddrPort) netip.AddrPort {
	if s.method != "nat" || server.Port() == 0 {
		return netip.AddrPortFrom(server.Addr(), s.listen.Port())
	}
	return server
}

func serverBlocks(s service, servers []realServer) (blocks []*block) {
	perHost := map[netip.Addr]int{}
	for _, server := range servers {
		perHost[server.address.Addr()]++
	}
	for _, server := range servers {
		name := "ip-" + strings.NewReplacer(".", "-", ":", "-").Replace(server.address.Addr().String())
		if perHost[server.address.Addr()] > 1 {
			name += fmt.Sprint("-", server.address.Port())
		}
		b := newBlock("server", name)
		b.setText("address", hostPort(s.destination(server.address)))
		if server.weight != 1 {
			b.set("weight", server.weight, server.last("weight"))
		}
		b.comments = takeComments(server.statement)
		blocks = append(blocks, b)
	}
	return blocks
}

// whenServersFail translates quorum and sorry_server. keepalived counts weights, and Holdfast servers.
func (t *translator) whenServersFail(b *block, s service, servers []realServer) {
	quorum := s.last("quorum")
	if wanted := t.number(quorum, 1, 0, 1<<30); wanted > 1 {
		weights := lists.Map(servers, func(server realServer) int { return t.weight(s, server.statement) })
		slices.Sort(weights)
		count := 0
		for sum := 0; sum < wanted && count < len(weights); count++ {
			sum += weights[len(weights)-1-count]
		}
		if count > 1 {
			b.set("quorum", count, quorum)
			t.remark(quorum, "", "%s now means %d healthy servers, not a sum of weights. Below that number, the virtual server fails over, but still forwards to healthy servers", quorum, count)
			if weights[0] == 0 {
				t.remark(quorum, "", "%s: keepalived did not count servers with weight 0 toward the quorum, but Holdfast does. Remove such servers, or raise the quorum by their number", quorum)
			}
		} else {
			t.remark(quorum, "", "%s is left out: a single healthy server had enough weight to reach this quorum. A sorry server is used only when all servers fail", quorum)
		}
	}
	t.sorryServer(b, s)
}

// sorryServer translates sorry_server, unless it is at an address to which no connection can be passed.
func (t *translator) sorryServer(b *block, s service) {
	sorry := s.last("sorry_server")
	if sorry != nil {
		at := s.destination(t.endpoint(sorry))
		if !at.Addr().IsLoopback() && at.Addr() != s.listen.Addr() {
			b.setText("sorry", hostPort(at), sorry)
			return
		}
		t.remark(sorry, fmt.Sprintf(`sorry = "ADDRESS:%d"`, at.Port()), "sorry_server is left out: it cannot use a loopback address or the virtual server's address. Give it a separate vip, and replace 'all-failed' with:")
	}
	b.setText("all-failed", "refuse", sorry)
}
