package config

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// virtualServer reads the lists, blocks and references of a virtual server, and returns them as
// the flat parameters that its agent takes. The agent judges their values.
func (d *decoder) virtualServer(b *block, setID string) []policy.Pair {
	if d.cloned || b.Type == "template" {
		d.errorf(b.head(), syntax.WrongBlock, "Wrong block", "a virtual server cannot be cloned or be a template, because it runs on a single node and has its own list of backend servers")
	}
	var pairs []policy.Pair
	add := func(name, value string, at hcl.Range) {
		if b.Body.Attributes[name] != nil && !slices.Contains(b.asked, name) {
			b.attr(name)
			d.errorf(b.rangeOf(name), syntax.WrittenTwice, "Duplicate argument", "%s is generated from the blocks of this resource; write either the blocks or this argument", name)
		}
		pairs = append(pairs, policy.Pair{ID: setID + "-" + name, Name: name, Value: value, Pos: posOf(at)})
	}
	if listen := b.texts("listen"); len(listen) > 0 {
		add("listen", strings.Join(listen, " "), b.rangeOf("listen"))
	}
	if a := b.attr("servers"); a != nil {
		// A wrong name is reported here. The placeholder keeps the agent from reporting further errors.
		name, _ := d.plain(a.Expr, b.ctx, []string{"resource", "group", "clone"}, "clone")
		add("servers", cmp.Or(name, "unknown"), a.SrcRange)
	}
	if blocks := b.blocks("server"); len(blocks) > 0 {
		add("server", d.servers(blocks), headOfAll(b, blocks))
	}
	if blocks := d.checkBlocks(b); len(blocks) > 0 {
		add("checks", d.serverChecks(blocks), headOfAll(b, blocks))
	}
	return pairs
}

// headOfAll is the place for what is said about a parameter that is made of blocks. With several it is
// the resource, since the first block may be a healthy one.
func headOfAll(resource *block, blocks []*block) hcl.Range {
	if len(blocks) == 1 {
		return blocks[0].head()
	}
	return resource.head()
}

// addressVirtualServers gives each virtual server among the members of a group, unless it has
// an address of its own, that of the group's vip.
func (d *decoder) addressVirtualServers(members []policy.Resource) {
	addresses, _ := static.Addresses(members)
	for i := range members {
		r := &members[i]
		switch _, own := static.Value(r.Params, "address"); {
		case !trait.Balancer.Of(r) || own || len(r.Params) == 0: // without any parameter, others are missing too
		case len(addresses) == 1:
			set := &r.Params[0]
			set.Pairs = append(set.Pairs, policy.Pair{ID: set.ID + "-address", Name: "address", Value: addresses[0], Pos: r.Pos})
		case len(addresses) == 0:
			d.errorf(d.ranges[r.ID], syntax.MissingArgument, "Missing argument", `a virtual server needs an address: put it into a group with a vip, or write address = "…"`)
		default:
			d.errorf(d.ranges[r.ID], syntax.MissingArgument, "Missing argument", `the group has the addresses %s; specify the address to load-balance with address = "…"`, listed(addresses))
		}
	}
}

// servers writes server blocks as NAME=ADDRESS*WEIGHT, separated by blanks.
func (d *decoder) servers(blocks []*block) string {
	const farHeavier = 10
	var words []string
	var unweighted *block
	var heaviest int
	names, addresses := map[string]int{}, map[string]string{}
	for _, s := range blocks {
		if !s.labels("NAME") {
			continue
		}
		name, address := s.label(0), s.required("address", `"10.0.1.11:8443"`)
		weight := s.integer("weight", 1, 0, balance.MaxWeight)
		s.done()
		switch line, twice := names[name]; {
		case !validNode(name):
			d.errorf(s.LabelRanges[0], syntax.WrongName, "Wrong name", "%q is not a valid server name; use letters, digits, dots, dashes and underscores", name)
		case twice:
			d.errorf(s.head(), syntax.WrittenTwice, "Duplicate server", "the server %q is already defined in line %d", name, line)
		case address == "":
		case !static.IP(address).IsValid():
			d.errorf(s.rangeOf("address"), syntax.WrongValue, "Wrong address", "address = %q: write IP or IP:PORT with a port from 1 to 65535, and IPv6 in brackets", address)
		case !static.IP(address).IsGlobalUnicast():
			d.errorf(s.rangeOf("address"), syntax.WrongValue, "Wrong address", "address = %q cannot be routed; give an address that is not loopback, link-local or multicast", address)
		case addresses[address] != "":
			d.errorf(s.rangeOf("address"), syntax.WrittenTwice, "Duplicate server", "%s is already the address of %q; to give a server more traffic, raise its weight", address, addresses[address])
		default:
			words = append(words, serverWord(name, address, weight))
		}
		names[name], addresses[address] = s.TypeRange.Start.Line, name
		if heaviest = max(heaviest, weight); s.Body.Attributes["weight"] == nil {
			unweighted = s
		}
	}
	if unweighted != nil && heaviest >= farHeavier && !d.opt.NoLints {
		d.warnf(unweighted.head(), syntax.DoubtfulValue, "No weight", "%q has the default weight 1 while another server has %d, so it gets few connections; give it a weight", unweighted.label(0), heaviest)
	}
	return strings.Join(words, " ")
}

func serverWord(name, address string, weight int) string {
	if ip, err := netip.ParseAddr(address); err == nil && ip.Is6() {
		address = "[" + address + "]"
	}
	if weight == 1 {
		return name + "=" + address
	}
	return name + "=" + address + "*" + strconv.Itoa(weight)
}

// serverChecks reads the checks by which each server is judged.
func (d *decoder) serverChecks(blocks []*block) string {
	var checks []check.Check
	for _, inner := range blocks {
		for _, name := range []string{"on-fail", "role", "grace"} {
			if inner.attr(name) != nil {
				d.errorf(inner.rangeOf(name), syntax.UnknownArgument, "Unknown argument", "%s applies only to resource checks; a backend server that fails its check just gets no more connections", name)
			}
		}
		if c, ok := d.healthCheck(inner); ok {
			checks = append(checks, c)
			if c.Host != "" && c.Kind != check.Exec && !d.opt.NoLints {
				d.warnf(inner.rangeOf("address"), syntax.DoubtfulValue, "One address for all servers",
					"this check tests %s instead of each server, so it cannot detect a failed server; omit address, and set port if the check needs a different one", c.Host)
			}
		}
		inner.done()
	}
	return check.Text(checks...)
}
