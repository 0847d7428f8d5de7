package keepalived

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config/hclformat"
)

// twin is a later node's definition of an object that was taken from an earlier one.
type twin struct {
	*statement
	node    string
	carried []string // the keywords for which the node keeps its own values
}

// on is the definition that a node has of an object, for a keyword in which the node keeps its own.
func (t *translator) on(node string, taken *statement, keyword string) *statement {
	for _, w := range t.twins[taken] {
		if w.node == node {
			w.carried = append(w.carried, keyword)
			return w.statement
		}
	}
	return taken
}

// differs reports whether a twin and the definition that was taken differ in one of the keywords.
func (w *twin) differs(taken *statement, keywords ...string) bool {
	ours, theirs := contents(taken), contents(w.statement)
	return slices.ContainsFunc(keywords, func(k string) bool { return theirs[k] != ours[k] })
}

// keepOwn adds to a resource those of the named parameters that the twin's translation has with another value.
func (w *twin) keepOwn(resource, own *block, names ...string) {
	set, rule := newBlock("params"), newBlock("rule")
	set.set("score", 1)
	for _, a := range own.arguments {
		if slices.Contains(names, a.name) && a.text != resource.values()[a.name] {
			set.arguments = append(set.arguments, argument{name: a.name, value: hclformat.Quote(a.text), text: a.text})
		}
	}
	if len(set.arguments) > 1 {
		rule.set("when", fmt.Sprintf("node.name == %q", w.node))
		set.add(rule)
		set.comments = []string{" Values specific to " + w.node + "."}
		resource.add(set)
	}
}

// ofOneNode are the keywords in which nodes are meant to differ.
var ofOneNode = []string{"state", "priority", "nopreempt", "preempt", "preempt_delay", "router_id", "unicast_src_ip", "unicast_peer", "mcast_src_ip"}

// lostDifferences reports where a twin differs from the definition that is taken, and does not keep its own.
func (t *translator) lostDifferences() {
	for _, taken := range t.top {
		for _, other := range t.twins[taken] {
			var differing []string
			ours, theirs := contents(taken), contents(other.statement)
			for _, s := range slices.Concat(other.children, taken.children) {
				if k := s.keyword(); ours[k] != theirs[k] && !slices.Contains(slices.Concat(ofOneNode, other.carried, differing), k) {
					differing = append(differing, k)
				}
			}
			switch list := strings.Join(differing, ", "); {
			case list == "":
			case taken.pos == other.pos:
				t.remark(other.statement, "", "%s: the nodes differ in %s; a cluster has one configuration, so the first node's settings are used%s", other, list, other.lostAddresses(taken))
			default:
				t.remark(other.statement, "", "%s differs in %s from %s; the latter definition is used%s", other, list, taken.pos, other.lostAddresses(taken))
			}
		}
	}
}

// lostAddresses ends a remark with the addresses that only the twin has. It is "" if there are none.
func (w *twin) lostAddresses(taken *statement) string {
	all := []string{"virtual_ipaddress", "virtual_ipaddress_excluded"}
	kept := addressesIn(taken, all...)
	if lost := slices.DeleteFunc(addressesIn(w.statement, all...), func(a string) bool { return slices.Contains(kept, a) }); len(lost) > 0 {
		return ", which leaves out " + strings.Join(lost, ", ")
	}
	return ""
}

// addressesIn returns the addresses in some lists of an instance, without their prefix lengths.
func addressesIn(s *statement, keywords ...string) (addresses []string) {
	for _, list := range s.children {
		if list.is(keywords...) {
			for _, line := range list.children {
				address, _, _ := strings.Cut(line.keyword(), "/")
				addresses = append(addresses, address)
			}
		}
	}
	return addresses
}

// contents is the text of a block's statements, by keyword.
func contents(s *statement) map[string]string {
	parts := map[string][]string{}
	for _, child := range s.children {
		child.walk(func(inner *statement) { parts[child.keyword()] = append(parts[child.keyword()], inner.String()) })
	}
	texts := map[string]string{}
	for keyword, list := range parts {
		texts[keyword] = strings.Join(list, "\n")
	}
	return texts
}
