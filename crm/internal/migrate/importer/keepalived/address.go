package keepalived

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/vip"
)

// holder is where an address is defined.
type holder struct {
	group *group
	vip   string
	line  *statement
}

// instance is a vrrp_instance while its addresses are translated.
type instance struct {
	*statement
	device    *statement // its interface; may be nil
	vmac      *statement // use_vmac; may be nil
	namespace *statement // of its node; may be nil
	macs      int        // given out so far
}

func (t *translator) instance(s *statement, node string) *instance {
	return &instance{statement: s, device: cmp.Or(s.last("interface"), t.global.last("default_interface")), vmac: s.last("use_vmac"), namespace: t.namespaces[node]}
}

func (in *instance) lines() []*statement {
	return in.items("virtual_ipaddress", "virtual_ipaddress_excluded")
}

// addresses adds a vip for each address of an instance.
func (t *translator) addresses(g *group, s *statement) {
	in := t.instance(s, t.owners[s][0])
	lines := in.lines()
	for i, line := range lines {
		name := s.word(1) + "_ip"
		if i > 0 {
			name += strconv.Itoa(i + 1)
		}
		name = t.name(name, line)
		b := newBlock("resource", "vip", name)
		b.comments = takeComments(line)
		ip := t.vipOf(b, g, in, line, i == 0, i == len(lines)-1)
		for _, w := range t.twins[s] {
			t.ownInterfaces(b, g, in, w, i)
		}
		key := ip.String()
		if ip.IsLinkLocalUnicast() {
			key += "%" + b.values()["interface"]
		}
		if earlier, taken := t.holders[key]; taken {
			t.fail(line, "the address %s is already defined at %s", ip, earlier.line.pos)
		}
		if t.err != nil {
			return
		}
		t.holders[key] = holder{g, name, line}
		b.add(monitor())
		g.add(b)
		g.addresses++
	}
}

// vipOf gives a vip its parameters. The first of an instance tracks the interfaces. The last one has
// the routes and rules, which may need any of the addresses.
func (t *translator) vipOf(b *block, g *group, in *instance, line *statement, first, last bool) netip.Addr {
	ip := t.vip(b, in, line)
	if first {
		t.trackInterfaces(b, g, in)
	}
	if last {
		t.routing(b, in, ip, "routes")
		t.routing(b, in, ip, "rules")
	}
	if problems := vip.Check(b.values()); len(problems) > 0 {
		t.fail(line, "%s", problems[0].Text)
	}
	return ip
}

// ownInterfaces lets a node keep its namespace, names of interfaces, routes and rules, for address i of an instance.
func (t *translator) ownInterfaces(b *block, g *group, in *instance, w *twin, i int) {
	other := t.instance(w.statement, w.node)
	ours, theirs := in.lines(), other.lines()
	keywords := []string{"interface", "track_interface", "virtual_routes", "virtual_rules"}
	if slices.EqualFunc(ours, theirs, func(a, b *statement) bool { return a.keyword() == b.keyword() }) {
		keywords = append(keywords, "virtual_ipaddress", "virtual_ipaddress_excluded")
	}
	keywords = slices.DeleteFunc(keywords, func(k string) bool { return !w.differs(in.statement, k) })
	if len(keywords) == 0 && in.namespace.word(1) == other.namespace.word(1) {
		return
	}
	line := ours[i]
	if at := slices.IndexFunc(theirs, func(s *statement) bool { return s.keyword() == line.keyword() }); at >= 0 {
		line = theirs[at]
	}
	own := newBlock("params")
	t.vipOf(own, g, other, line, i == 0, i == len(ours)-1)
	names := []string{"interface", "label", "track-interfaces", "routes", "rules", "namespace"}
	own.withEmpty(names...)
	w.keepOwn(b, own, names...)
	w.carried = append(w.carried, keywords...)
}

// vip translates one line of virtual_ipaddress.
func (t *translator) vip(b *block, in *instance, line *statement) netip.Addr {
	text, length, _ := strings.Cut(line.keyword(), "/")
	ip := t.address(line, text)
	b.setText("ip", ip.String()+"/"+cmp.Or(length, strconv.Itoa(ip.BitLen()))) // keepalived's default
	options := t.addressOptions(line)
	own := t.value(in.device)
	device := cmp.Or(in.lowerDevice(options["dev"]), own)
	b.setText("interface", device, in.device)
	_, wantsMAC := options["use_vmac"]
	if wantsMAC || in.vmac != nil && device == own || in.last("use_vmac_addr") != nil && device != own {
		b.setText("mac", t.virtualMAC(in, ip), in.vmac)
		if options["label"] != "" {
			t.remark(line, "", "the label %s is left out: an address with a virtual MAC has an interface of its own", options["label"])
		}
	} else if ip.Is4() {
		b.setText("label", options["label"])
	}
	// keepalived.conf(5): the preferred lifetime of a /128 is 0 by default.
	if lifetime := options["preferred_lft"]; ip.Is6() && (lifetime == "0" || lifetime == "" && cmp.Or(length, "128") == "128") {
		b.set("deprecated", true)
	}
	if ignore := in.last("dont_track_primary"); ignore != nil && device == own {
		b.set("check-link", false, ignore)
	}
	if every := cmp.Or(in.last("garp_master_refresh"), t.global.last("vrrp_garp_master_refresh")); t.seconds(every, 0) > 0 {
		b.setText("announce-every", duration(t.seconds(every, 0)), every)
	}
	b.setText("namespace", t.value(in.namespace), in.namespace)
	return ip
}

// addressOptions reads the words after an address, and reports those without an equivalent.
func (t *translator) addressOptions(line *statement) map[string]string {
	options := map[string]string{}
	var lost []string
	for i := 1; i < len(line.words); i++ {
		name, value := line.words[i], ""
		if slices.Contains([]string{"dev", "label", "brd", "broadcast", "scope", "peer", "preferred_lft"}, name) {
			if i++; i == len(line.words) {
				t.fail(line, "a value must follow %s", name)
			}
			value = line.word(i)
		}
		options[name] = value
		carried := slices.Contains([]string{"dev", "label", "use_vmac"}, name) || name == "preferred_lft" && (value == "0" || value == "forever")
		if !carried && value != "global" && value != "+" {
			lost = append(lost, strings.TrimSpace(name+" "+value))
		}
	}
	if len(lost) > 0 {
		t.remark(line, "", "%s: left out, because vip has no such setting: %s", line.keyword(), strings.Join(lost, ", "))
	}
	return options
}

// lowerDevice replaces the name of keepalived's macvlan by that of the interface below it.
func (in *instance) lowerDevice(name string) string {
	if in.vmac != nil && name != "" && (name == in.vmac.word(1) || name == "vrrp."+in.routerID().word(1)) {
		return in.device.word(1)
	}
	return name
}

func (in *instance) routerID() *statement { return in.last("virtual_router_id") }

// virtualMAC gives the first address of an instance the MAC that it had (RFC 5798, section 7.3).
// Each address needs its own, so the others get locally administered ones.
func (t *translator) virtualMAC(in *instance, ip netip.Addr) string {
	source := cmp.Or(in.vmac, in.statement)
	if in.routerID() == nil {
		t.fail(source, "a virtual MAC needs virtual_router_id")
	}
	id, family := t.number(in.routerID(), 1, 1, 255), 1
	if ip.Is6() {
		family = 2
	}
	if in.macs++; in.macs > 1 {
		t.remark(source, "", "use_vmac: each address needs its own MAC. The first address keeps the VRRP MAC; the others get new MACs, which are announced on the network")
		return fmt.Sprintf("02:5e:%02x:%02x:%02x:%02x", in.macs>>8, in.macs&0xff, family, id)
	}
	t.remark(source, "", "use_vmac: the interface is now named vmac-XXXXXXXX; update firewall rules and scripts that use the old name")
	for _, word := range []string{in.vmac.word(1), in.vmac.word(2)} {
		switch strings.Count(strings.TrimSuffix(word, ":"), ":") {
		case 5:
			return word
		case 4:
			return fmt.Sprintf("%s:%02x", strings.TrimSuffix(word, ":"), id)
		}
	}
	return fmt.Sprintf("00:00:5e:00:%02x:%02x", family, id)
}

// trackInterfaces names the interfaces that an instance needs beside that of its first address.
func (t *translator) trackInterfaces(b *block, g *group, in *instance) {
	var names []string
	if in.last("dont_track_primary") == nil && in.device != nil {
		names = append(names, in.device.word(1))
	}
	items := in.items("track_interface")
	if g.sync != nil && g.addresses == 0 {
		items = append(items, g.sync.items("track_interface")...)
	}
	for _, item := range items {
		if t.countsAsFault(item) && !slices.Contains(names, in.lowerDevice(item.keyword())) {
			names = append(names, in.lowerDevice(item.keyword()))
		}
	}
	own := b.values()["interface"]
	b.setText("track-interfaces", strings.Join(slices.DeleteFunc(names, func(name string) bool { return name == own }), " "), items...)
}

// countsAsFault says whether a tracked interface is translated as a failure.
func (t *translator) countsAsFault(item *statement) bool {
	if slices.Contains(item.words[1:], "reverse") {
		t.remark(item, "", "%s is left out: reverse has no equivalent", item.keyword())
		return false
	}
	if at := slices.Index(item.words, "weight"); at > 0 && item.word(at+1) != "0" {
		t.remark(item, "", "%s: weight %s only changed the VRRP priority. Now the addresses move if this interface fails, and stop if it fails on all nodes", item.keyword(), item.word(at+1))
	}
	return true
}

// routing translates virtual_routes or virtual_rules. The agent judges each entry.
func (t *translator) routing(b *block, in *instance, ip netip.Addr, parameter string) {
	var entries []string
	items := in.items("virtual_" + parameter)
	for _, item := range items {
		entry := in.routingEntry(item.words, parameter == "rules", ip)
		if problems := vip.Check(map[string]string{"ip": ip.String(), parameter: entry}); len(problems) > 0 {
			t.remark(item, "", "left out: %s", problems[0].Text)
			continue
		}
		entries = append(entries, entry)
	}
	b.setText(parameter, strings.Join(entries, "; "), items...)
}

// routingEntry writes a route or rule in the words of ip(8). One that names no address is for IPv4
// unless it says inet6, whereas the agent would take the family of ip.
func (in *instance) routingEntry(words []string, rule bool, ip netip.Addr) string {
	var out []string
	for i, word := range words {
		switch {
		case slices.Contains([]string{"no_track", "inet", "inet6"}, word):
		case word == "gw":
			out = append(out, "via")
		case word == "default6":
			out = append(out, "::/0")
		case i > 0 && slices.Contains([]string{"dev", "iif", "oif"}, words[i-1]):
			out = append(out, in.lowerDevice(word))
		default:
			out = append(out, word)
		}
	}
	named := slices.ContainsFunc(out, func(word string) bool {
		text, _, _ := strings.Cut(word, "/")
		_, err := netip.ParseAddr(text)
		return err == nil
	})
	six := slices.Contains(words, "inet6")
	everything := map[bool]string{false: "0.0.0.0/0", true: "::/0"}[six]
	switch at := slices.Index(out, "default"); {
	case named || six == ip.Is6():
	case rule:
		out = append(out, "to", everything)
	case at >= 0:
		out[at] = everything
	}
	return strings.Join(out, " ")
}
