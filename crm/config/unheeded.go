package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/change/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// reportUnheeded objects to what the language knows, because Pacemaker clusters have it,
// and no daemon of this version carries out.
func (d *decoder) reportUnheeded() { d.objectTo(unheededIn) }

const notHere = "Not in this version"

// InsteadOfBundles says what to do where a Pacemaker cluster has a bundle.
const InsteadOfBundles = "run the containers from systemd units, or with ocf:heartbeat:podman or ocf:heartbeat:docker"

// unheededIn lists them in the order of the configuration.
func unheededIn(c *policy.Config) []objection {
	out := unheededOptions(c)
	for _, n := range c.Nodes {
		if n.Type == "remote" {
			out = append(out, remoteNode(n.Name, n.Pos))
		}
	}
	out = append(out, guestNodes(c.ResourceDefaults)...)
	out = append(out, unheededResources(c, c.Resources)...)
	out = append(out, unheededResources(c, c.Templates)...)
	for _, con := range c.Constraints {
		if con.Ticket != nil {
			out = append(out, ticket(con.Ticket))
		}
		out = append(out, lonely(c, con)...)
	}
	return out
}

// ticket objects to a constraint that would keep its resources stopped for ever.
func ticket(t *policy.Ticket) objection {
	held := []string{t.Resource}
	for _, s := range t.Sets {
		held = append(held, s.Resources...)
	}
	return objection{
		key: "ticket " + t.ID, pos: t.Pos, title: notHere,
		text: fmt.Sprintf("this version does not have tickets: nothing can grant %q, and what needs it would be stopped. "+
			"Leave it out, and stop what shall not run at a site by hand there: 'crm resource stop %s'", t.Ticket, strings.TrimSpace(strings.Join(held, " "))),
	}
}

func remoteNode(name string, pos policy.Pos) objection {
	return objection{
		key: "remote node " + name, pos: pos, title: notHere,
		text: fmt.Sprintf("this version does not have remote nodes and guests: let the machine behind %q join as a node of its own ('crm cluster join')", name),
	}
}

// guestNodes finds the meta-attribute that makes a node of a resource.
func guestNodes(meta []policy.NVSet) []objection {
	var out []objection
	for _, set := range meta {
		for _, p := range set.Pairs {
			if p.Name == "remote-node" {
				out = append(out, remoteNode(p.Value, p.Pos))
			}
		}
	}
	return out
}

func unheededResources(c *policy.Config, list []policy.Resource) []objection {
	var out []objection
	for _, r := range list {
		if r.Kind == policy.Bundle {
			out = append(out, objection{
				key: "bundle " + r.ID, pos: r.Pos, title: notHere,
				text: fmt.Sprintf("this version does not have bundles, such as %q: %s", r.ID, InsteadOfBundles),
			})
			continue // what is inside makes no difference
		}
		if static.IsRemote(r) || slices.ContainsFunc(c.Templates, func(t policy.Resource) bool { return t.ID == r.Template && static.IsRemote(t) }) {
			out = append(out, remoteNode(r.ID, r.Pos))
		}
		out = append(out, guestNodes(r.Meta)...)
		out = append(out, unheededResources(c, r.Children)...)
	}
	return out
}

// lonely finds a colocation or an order that relates nothing to nothing: it names one
// resource, or its only set has no order inside.
func lonely(c *policy.Config, con policy.Constraint) []objection {
	sets, pos := con.Sets(), policy.Pos{}
	switch {
	case con.Colocation != nil:
		pos = con.Colocation.Pos
	case con.Order != nil:
		pos = con.Order.Pos
	default:
		return nil
	}
	if len(sets) != 1 || sets[0].IDRef != "" {
		return nil // a pair, or several sets
	}
	u := objection{key: "lonely " + con.ID(), pos: pos}
	if one := sets[0]; len(one.Resources) == 1 && !severalNamed(c, one.Resources[0]) {
		u.title, u.text = "One resource", fmt.Sprintf("%q names only %s: say which other resource it is about", con.ID(), one.Resources[0])
		return []objection{u}
	}
	if sequential, ok := parseBool(sets[0].Sequential); ok && !sequential {
		u.title, u.mild = "Without effect", true
		u.text = fmt.Sprintf("%q has one set, and sequential = false relates none of its resources to another", con.ID())
		return []objection{u}
	}
	return nil
}

// severalNamed says whether a name may stand for more than one resource.
func severalNamed(c *policy.Config, name string) bool {
	for _, t := range c.Tags {
		if t.ID == name {
			return len(t.Members) > 1
		}
	}
	for _, t := range c.Templates {
		if t.ID == name {
			return true
		}
	}
	return false
}
