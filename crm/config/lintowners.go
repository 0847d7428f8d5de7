package config

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"path"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// claim is something that a resource takes for itself: an address, a mount point. Where
// two resources take one thing, each takes the other one's for its own: a probe finds it
// active, and the stop of one takes it from the other.
type claim struct {
	key   string // equal for the same thing
	what  string // for people
	param string // that says so; "" for the agent itself
	exact bool   // it is certain that there is only one of it

	implied bool // the agent does not say so; see serverOf
}

// owned is a claim and its owner.
type owned struct {
	claim
	id, top string // the primitive, and what it is a part of
	pos     policy.Pos
	node    bool // it is a node, which has the address by itself
	copied  bool // it is cloned, and the thing is for one node
}

// conflict is one thing with two owners.
type conflict struct{ first, second owned }

// lintOwners objects to two owners of one thing.
func (d *decoder) lintOwners() {
	d.objectTo(func(config *policy.Config) []objection {
		var out []objection
		told := map[[2]string]bool{}
		for _, c := range d.conflicts(config) {
			certain := c.first.exact && c.second.exact || isDevice(c.second.claim) // what may be lost there does not come back
			pair := [2]string{c.first.id, c.second.id}
			if c.second.implied && told[pair] {
				continue
			}
			told[pair] = told[pair] || certain
			out = append(out, objection{
				key: c.first.id + " " + c.second.id + " " + c.first.claim.key, pos: c.second.pos,
				title: "Two owners", text: c.String(), mild: !certain, forcing: true,
			})
		}
		return out
	})
}

// String says who has the thing, and what comes of a second owner.
func (c conflict) String() string {
	switch {
	case c.first.node:
		return fmt.Sprintf("node %q has %s itself: a stop of the resource would cut it off", c.first.id, c.second.what)
	case c.first.id == c.second.id && !isDevice(c.first.claim):
		return fmt.Sprintf("%q is cloned, and %s may be on one node only: all copies but one would fail", c.first.id, c.second.what)
	case c.first.id == c.second.id:
		return fmt.Sprintf("%q is cloned, and %s may be mounted on one node only: when two machines mount it, its file system is destroyed", c.first.id, c.second.what)
	case strings.HasPrefix(c.second.key, commandPrefix):
		return fmt.Sprintf("%q has %s (%s): it will run twice; if this is a new name for it, remove the old one", c.first.id, c.second.what, c.first.pos)
	case c.first.top == slotsTop || c.second.top == slotsTop:
		return fmt.Sprintf("%q has %s already (%s): %s", c.first.id, c.second.what, c.first.pos, SlotsHarm)
	case isDevice(c.second.claim):
		return fmt.Sprintf("%q has %s already (%s): when two machines mount it, its file system is destroyed", c.first.id, c.second.what, c.first.pos)
	}
	return fmt.Sprintf("%q has %s already (%s): the stop of one would take it from the other", c.first.id, c.second.what, c.first.pos)
}

// conflicts finds the things that two resources claim. Each later owner is told of the
// first one, and what is in force was there before what is new, wherever it stands. The
// instances of a clone are one resource, but a device that one machine may mount is not for
// several of them.
func (d *decoder) conflicts(c *policy.Config) []conflict {
	var out []conflict
	first, inForce := d.nodeAddresses(), d.claimsInForce()
	for _, o := range d.owners(c) {
		old, taken := first[o.key]
		if o.copied {
			out = append(out, conflict{o, o})
		}
		switch {
		case !taken:
			first[o.key] = o
		case strings.HasPrefix(o.key, commandPrefix) && old.pos.File == o.pos.File:
			// Within one file the author sees both.
		case isDevice(o.claim) && old.top == o.top:
			// One machine may mount a device at several places.
		case !old.node && inForce[o.id+" "+o.key] && !inForce[old.id+" "+old.key]:
			first[o.key] = o
			out = append(out, conflict{o, old})
		default:
			out = append(out, conflict{old, o})
		}
	}
	return out
}

// owners are the claims of all resources and fence devices.
func (d *decoder) owners(c *policy.Config) []owned {
	var out []owned
	for _, w := range fullResources(c) {
		for _, cl := range d.claims(w) {
			single := isDevice(cl) || w.spec.Class == agents.BuiltIn && w.spec.Type == "vip" && w.params["interface"] != "lo"
			out = append(out, owned{claim: cl, id: w.id, top: w.top, pos: w.at(cl.param), copied: w.cloned && single})
		}
	}
	out = withAllPostgres(out)
	for _, disk := range slotDisks(c) {
		key := devicePrefix + disk.Path
		out = append(out, owned{claim: claim{key: key, what: "the " + key, exact: true}, id: disk.Resource, top: disk.Top, pos: disk.Pos})
	}
	return out
}

// claimsInForce are the things that resources have in the cluster, as "web address 10.0.0.1".
func (d *decoder) claimsInForce() map[string]bool {
	out := map[string]bool{}
	if d.opt.InForce != nil {
		for _, o := range d.owners(d.opt.InForce) {
			out[o.id+" "+o.key] = true
		}
	}
	return out
}

// nodeAddresses are the addresses at which the nodes are reached, by their claims.
func (d *decoder) nodeAddresses() map[string]owned {
	out := map[string]owned{}
	add := func(node string, addresses []string) {
		for _, text := range addresses {
			if at, err := netip.ParseAddrPort(text); err == nil {
				text = at.Addr().String()
			}
			if ip, err := netip.ParseAddr(text); err == nil {
				key := "address " + ip.Unmap().String()
				out[key] = owned{claim: claim{key: key, exact: true}, id: node, node: true}
			}
		}
	}
	for _, m := range d.out.Cluster.Members {
		add(m.Name, m.Addresses)
	}
	for _, node := range mapkeys.Sorted(d.opt.NodeAddresses) {
		add(node, d.opt.NodeAddresses[node])
	}
	return out
}

// devicePrefix begins the claim to a device, see agents/filesystem.
const devicePrefix = "device "

func isDevice(c claim) bool { return strings.HasPrefix(c.key, devicePrefix) }

// likeOurs are agents that take the same things as one of Holdfast's own, by the names
// that their parameters have there. Things of both kinds are compared.
var likeOurs = map[string]struct {
	typ    string
	params map[string]string
	exact  bool // its metadata says that it owns them
}{
	"ocf:heartbeat:IPaddr2":    {"vip", map[string]string{"ip": "ip", "nic": "interface"}, true},
	"ocf:heartbeat:IPaddr":     {"vip", map[string]string{"ip": "ip", "nic": "interface"}, true},
	"ocf:heartbeat:IPv6addr":   {"vip", map[string]string{"ipv6addr": "ip", "nic": "interface"}, true},
	"ocf:heartbeat:Filesystem": {"filesystem", map[string]string{"device": "device", "directory": "directory", "fstype": "fstype", "options": "options"}, false},
}

// claims are what a primitive takes for itself: what the agent says, or else its metadata.
func (d *decoder) claims(w fullResource) []claim {
	owner, _ := d.opt.Agents.(agents.Owner)
	if out, ok := claimsBy(owner, w); ok {
		told := func(c claim) bool { return slices.ContainsFunc(out, func(own claim) bool { return own.key == c.key }) }
		return slices.Concat(out, commandOf(w), slices.DeleteFunc(serverOf(w), told))
	}
	return append(uniqueOf(w.spec.String(), w.params, d.metadata[w.spec.String()]), serverOf(w)...)
}

// commandPrefix begins the claim to a command line.
const commandPrefix = "command "

// commandOf is the claim of a process to its command line. Two equal ones mostly come from a block that
// was copied under a new name. They may also be two workers, so this only warns.
func commandOf(w fullResource) []claim {
	if w.spec.Class != agents.BuiltIn || w.spec.Type != "process" {
		return nil
	}
	run := append(strings.Fields(w.params["command"]), w.params["directory"], w.params["environment"], w.params["user"])
	return []claim{{key: fmt.Sprintf("%s%q", commandPrefix, run), what: "the same command", param: "command"}}
}

// claimsBy are what one of Holdfast's own agents says that a primitive takes, if it or one
// like it runs the primitive.
func claimsBy(owner agents.Owner, w fullResource) (out []claim, ok bool) {
	spec, params, exact, names := w.spec, w.params, true, map[string]string{}
	if like, ok := likeOurs[spec.String()]; ok {
		spec, params, exact = agents.Spec{Class: agents.BuiltIn, Type: like.typ}, map[string]string{}, like.exact
		for theirs, ours := range like.params {
			if v, given := w.params[theirs]; given {
				params[ours], names[ours] = withTag(v), theirs
			}
		}
	}
	if owner == nil || spec.Class == "ocf" {
		return nil, false
	}
	for _, p := range owner.Owns(spec, maps.Clone(params)) {
		out = append(out, claim{key: p.Thing, what: "the " + p.Thing, param: cmp.Or(names[p.Parameter], p.Parameter), exact: exact})
	}
	return out, true
}

// withTag is a device as fstab names it: ocf:heartbeat:Filesystem also takes the options
// -U UUID and -L LABEL of mount(8). No other parameter begins like that.
func withTag(value string) string {
	for option, tag := range map[string]string{"-U": "UUID=", "-L": "LABEL="} {
		if rest, ok := strings.CutPrefix(value, option); ok {
			return tag + strings.TrimSpace(rest)
		}
	}
	return value
}

// uniqueOf is what an agent's metadata calls unique. By the OCF resource agent API that
// is a combination: in 1.0 of all parameters marked "unique", in 1.1 of those of one
// "unique-group". The API also says that "unique" was commonly misused (some agents mark
// a timeout), so it only refuses where the combination names an address or a path.
func uniqueOf(spec string, params map[string]string, meta *agents.Metadata) []claim {
	if meta == nil {
		return nil
	}
	var order []string
	groups := map[string][]agents.Parameter{}
	for _, p := range meta.Parameters {
		if p.Unique {
			if groups[p.UniqueGroup] == nil {
				order = append(order, p.UniqueGroup)
			}
			groups[p.UniqueGroup] = append(groups[p.UniqueGroup], p)
		}
	}
	var out []claim
	for _, g := range order {
		exact := g != "" || strings.HasPrefix(spec, agents.BuiltIn+":")
		if c := combination(groups[g], params, exact); c.what != "" {
			c.key = spec + " " + g + c.key
			out = append(out, c)
		}
	}
	return out
}

// combination is the claim to the values of several parameters together. One that is not
// given does not count: its default may differ from one resource to the next.
func combination(group []agents.Parameter, params map[string]string, exact bool) claim {
	c := claim{exact: exact}
	var said []string
	for _, p := range group {
		value, given := params[p.Name]
		if !given {
			continue
		}
		if ip, err := netip.ParseAddr(value); err == nil {
			value, c.exact = ip.Unmap().String(), true
		} else if path.IsAbs(value) {
			value, c.exact = path.Clean(value), true
		}
		c.key += fmt.Sprintf(" %s=%q", p.Name, value)
		if p.Secret {
			value = "…"
		}
		said = append(said, fmt.Sprintf("%s = %q", p.Name, value))
		c.param = cmp.Or(c.param, p.Name)
	}
	c.what = strings.Join(said, " with ")
	return c
}
