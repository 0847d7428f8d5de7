package lint

import (
	"fmt"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// If two resources take one thing, each takes the other's for its own: a probe finds it active, and
// the stop of one takes it from the other.

// owner is a claim and who makes it.
type owner struct {
	claim
	id, top string // the primitive, and what it is a part of
	pos     policy.Pos
	node    bool // a node, which has the address itself
	copied  bool // cloned, although the thing is for one node
}

// twoOwners reports each later owner of a thing, and names the first. What is in force counts as first, wherever it stands.
func twoOwners(c *config) (out finding.List) {
	first, inForce, told := c.nodeAddresses(), map[[2]string]bool{}, map[[2]string]bool{}
	if c.old != nil {
		for _, o := range c.old.owners() {
			inForce[[2]string{o.id, o.key}] = true
		}
	}
	conflict := func(a, b owner) {
		certain, pair := a.exact && b.exact || b.isDevice(), [2]string{a.id, b.id} // lost data does not come back
		if !b.implied || !told[pair] {
			told[pair] = told[pair] || certain
			out = append(out, raiseIf(certain, warn(b.pos, "%s", conflictText(a, b)).About(b.id, ""), a.id, a.key))
		}
	}
	for _, o := range c.owners() {
		if o.copied {
			conflict(o, o)
		}
		switch old, taken := first[o.key]; {
		case !taken:
			first[o.key] = o
		case o.isCommand() && old.pos.File == o.pos.File: // within one file the author sees both
		case o.isDevice() && old.top == o.top: // one machine may mount a device at several places
		case !old.node && inForce[[2]string{o.id, o.key}] && !inForce[[2]string{old.id, old.key}]:
			first[o.key] = o
			conflict(o, old)
		default:
			conflict(old, o)
		}
	}
	return out
}

// conflictText says who has the thing, and what comes of a second owner.
func conflictText(first, second owner) string {
	harm := "stopping either resource would also disrupt the other"
	switch {
	case first.node:
		return fmt.Sprintf("node %q itself uses %s: stopping the resource would disconnect the node", first.id, second.what)
	case first.id == second.id && !first.isDevice():
		return fmt.Sprintf("%q is cloned, but %s can be active on only one node: all instances but one would fail", first.id, second.what)
	case first.id == second.id:
		return fmt.Sprintf("%q is cloned, but %s may be mounted on one node only: mounting the device on two machines destroys its file system", first.id, second.what)
	case second.isCommand():
		return fmt.Sprintf("%q has %s (%s): the command will run twice; if you are renaming the resource, remove the old block", first.id, second.what, first.pos)
	case first.top == slotsTop || second.top == slotsTop:
		harm = "SBD slots and a file system overwrite each other"
	case second.isDevice():
		harm = "mounting the device on two machines destroys its file system"
	}
	return fmt.Sprintf("%q has %s already (%s): %s", first.id, second.what, first.pos, harm)
}

// owners are the claims of all resources and fence devices.
func (c *config) owners() (out []owner) {
	for _, p := range c.primitives {
		for _, cl := range c.claims(p) {
			single := cl.isDevice() || p.Class == agents.BuiltIn && p.is(trait.Address) && p.params["interface"] != "lo"
			out = append(out, owner{claim: cl, id: p.ID, top: p.top.ID, pos: p.at(cl.param), copied: p.cloned && single})
		}
	}
	out = withAllPostgres(out)
	for _, disk := range c.slotDisks() {
		key := devicePrefix + disk.Path
		out = append(out, owner{claim: claim{key: key, what: "the " + key, exact: true}, id: disk.Resource, top: disk.Top, pos: disk.Pos})
	}
	return out
}

// nodeAddresses are the claims of the nodes to their own addresses.
func (c *config) nodeAddresses() map[string]owner {
	out := map[string]owner{}
	add := func(node string, addresses []string) {
		for _, text := range addresses {
			if ip := static.IP(text); ip.IsValid() {
				key := "address " + ip.Unmap().String()
				out[key] = owner{claim: claim{key: key, exact: true}, id: node, node: true}
			}
		}
	}
	for _, m := range c.Members {
		add(m.Name, m.Addresses)
	}
	for _, node := range mapkeys.Sorted(c.NodeAddresses) {
		add(node, c.NodeAddresses[node])
	}
	return out
}
