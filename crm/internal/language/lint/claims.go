package lint

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"path"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/trait"
)

// claim is something that a resource takes for itself: an address, a device, a mount point.
type claim struct {
	key     string // equal for the same thing
	what    string // for people
	param   string // the parameter that names it; "" for the agent itself
	exact   bool   // it is certain that there is only one of it
	implied bool   // the agent does not declare it; see serverClaim
}

// The beginnings of keys. Those of devices and units come from agents/filesystem and agents/systemd.
const (
	devicePrefix  = "device "
	unitPrefix    = "systemd unit "
	commandPrefix = "command "
)

func (c claim) isDevice() bool  { return strings.HasPrefix(c.key, devicePrefix) }
func (c claim) isCommand() bool { return strings.HasPrefix(c.key, commandPrefix) }

// likeOurs are installed agents that take the same things as a built-in one. params maps their parameters to ours.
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

// claims are what a primitive takes for itself: what its agent says, or else its metadata.
func (c *config) claims(p *primitive) []claim {
	out, asked := p.declaredClaims(c.Owner)
	if !asked {
		return append(uniqueOf(p.spec().String(), p.params, c.Metadata[p.spec().String()]), p.serverClaim()...)
	}
	implied := slices.DeleteFunc(p.serverClaim(), func(s claim) bool { return slices.ContainsFunc(out, func(own claim) bool { return own.key == s.key }) })
	if p.is(trait.Process) { // equal command lines mostly come from a copied block, but may be two workers
		run := append(strings.Fields(p.params["command"]), p.params["directory"], p.params["environment"], p.params["user"])
		out = append(out, claim{key: fmt.Sprintf("%s%q", commandPrefix, run), what: "the same command", param: "command"})
	}
	return append(out, implied...)
}

// declaredClaims asks the built-in agent that runs the primitive, or is like the one that does.
func (p *primitive) declaredClaims(owner agents.Owner) (out []claim, asked bool) {
	spec, params, exact, names := p.spec(), maps.Clone(p.params), true, map[string]string{}
	if like, ok := likeOurs[spec.String()]; ok {
		spec, params, exact = agents.Spec{Class: agents.BuiltIn, Type: like.typ}, map[string]string{}, like.exact
		for theirs, ours := range like.params {
			if v, given := p.params[theirs]; given {
				params[ours], names[ours] = withTag(v), theirs
			}
		}
	}
	if owner == nil || spec.Class == "ocf" {
		return nil, false
	}
	for _, owned := range owner.Owns(spec, params) {
		out = append(out, claim{key: owned.Thing, what: "the " + owned.Thing, param: cmp.Or(names[owned.Parameter], owned.Parameter), exact: exact})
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
