// Package corosync reads corosync.conf, versions 1 to 3: the cluster's name, its
// nodes and links, the token timeout and the quorum options.
package corosync

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// entry is a section or one of its options.
type entry struct {
	name, value string
	line        int
	comments    []string
	children    []*entry
}

// all lists the entries at a path below this one.
func (e *entry) all(names ...string) []*entry {
	if len(names) == 0 {
		return []*entry{e}
	}
	var out []*entry
	for _, child := range e.children {
		if child.name == names[0] {
			out = append(out, child.all(names[1:]...)...)
		}
	}
	return out
}

// get is the last value of an option, or "".
func (e *entry) get(name string) string {
	value := ""
	for _, option := range e.all(name) {
		value = option.value
	}
	return value
}

// maxLinks is the number of links that Corosync and Holdfast support.
const maxLinks = 8

// Read adds what a corosync.conf says to a cluster.
func Read(c *model.Cluster, file, text string) error {
	root, err := parse(file, text)
	if err != nil {
		return err
	}
	asCorosyncReads(c, file, root, map[string]*entry{})
	for _, section := range slices.Concat(root.all("totem"), root.all("quorum")) {
		if err := options(c, file, section); err != nil {
			return err
		}
	}
	nodes := root.all("nodelist", "node")
	if len(nodes) == 0 {
		c.At = policy.Pos{File: file}
		c.Remark("", "there is no nodelist, so no nodes are imported; each node is added when it joins:", "crm cluster join TOKEN")
	}
	seen := map[string]int{}
	for _, n := range nodes {
		c.At, c.Pending = policy.Pos{File: file, Line: n.line}, n.comments
		if err := node(c, n, seen); err != nil {
			return model.ErrorAt(c.At, err)
		}
	}
	for _, link := range root.all("totem", "interface") {
		number, _ := strconv.Atoi(cmp.Or(link.get("linknumber"), link.get("ringnumber")))
		if priority, err := strconv.Atoi(link.get("knet_link_priority")); err == nil && number >= 0 && number < len(c.Settings.Networks) {
			c.Settings.Networks[number].Priority = priority
		}
	}
	return nil
}

// homes are the sections of the options that the import reads.
var homes = map[string]string{
	"cluster_name": "totem", "token": "totem", "knet_link_priority": "interface", "name": "node", "quorum_votes": "node",
	"last_man_standing": "quorum", "two_node": "quorum", "auto_tie_breaker": "quorum",
}

// asCorosyncReads removes the options that Corosync ignores: one in the wrong section, and all but the last of
// one name. seen has the options of the sections that count as one with this.
func asCorosyncReads(c *model.Cluster, file string, section *entry, seen map[string]*entry) {
	for _, e := range section.children {
		home, earlier := homes[e.name], seen[e.name]
		if strings.HasPrefix(e.name, "ring") && strings.HasSuffix(e.name, "_addr") {
			home = "node"
		}
		c.At = policy.Pos{File: file, Line: e.line}
		switch {
		case e.children != nil && section.name == "":
			asCorosyncReads(c, file, e, seen)
		case e.children != nil:
			asCorosyncReads(c, file, e, map[string]*entry{})
		case home == "" || e.name == "name" && section.name != home: // other sections have names too
		case home != section.name:
			c.Remark(e.name, "is left out: Corosync reads it only in the section "+home, "")
			e.name = ""
		case earlier != nil:
			c.Remark(e.name, fmt.Sprintf("is given twice: as in Corosync, this line overrides line %d", earlier.line), "")
			earlier.name, seen[e.name] = "", e
		default:
			seen[e.name] = e
		}
	}
}

// options reads the totem or quorum section. The comments of options that have no
// counterpart are dropped with them.
func options(c *model.Cluster, file string, section *entry) error {
	c.At, c.Pending = policy.Pos{File: file, Line: section.line}, append(c.Pending, section.comments...)
	c.Touch(hclindex.Cluster)
	for _, option := range section.children {
		c.At.Line, c.Pending = option.line, option.comments
		if option.name == "device" {
			c.NeedsWitness("quorum device")
		} else if err := c.SetCorosync(option.name, option.value); err != nil {
			return model.ErrorAt(c.At, err)
		}
		c.Pending = nil
	}
	return nil
}

func node(c *model.Cluster, n *entry, seen map[string]int) error {
	var addresses []string
	for link := range maxLinks {
		if address := n.get(fmt.Sprintf("ring%d_addr", link)); address != "" {
			addresses = append(addresses, address)
		}
	}
	if len(addresses) == 0 {
		return errors.New("this node has no ring0_addr")
	}
	name := cmp.Or(n.get("name"), addresses[0])
	if first, twice := seen[name]; twice {
		return fmt.Errorf("the node %q is already defined in line %d", name, first)
	}
	seen[name] = n.line
	if votes := n.get("quorum_votes"); votes != "" && votes != "1" {
		c.NeedsWitness("quorum_votes of " + name)
	}
	if _, err := netip.ParseAddr(name); err == nil && n.get("name") == "" {
		c.Remark(name, "this node has no name, and is left out; to add the node, fill in its host name and write:", `node "NAME" { address = ["`+strings.Join(addresses, `", "`)+`"] }`)
		return nil
	}
	c.AddMember(name, addresses)
	return nil
}

// NodeNames lists the nodes of a corosync.conf. A node that has only addresses gives "".
func NodeNames(file, text string) ([]string, error) {
	root, err := parse(file, text)
	if err != nil {
		return nil, err
	}
	return lists.Map(root.all("nodelist", "node"), func(n *entry) string { return n.get("name") }), nil
}

// token matches the next thing on a line: "name {", "name: value", "}" or a comment.
var token = model.Pattern(`^(?:([\w.-]+)\s*:?\s*\{|([\w.-]+)\s*:([^#{}]*)|(\})|#(.*))`)

// braceBelow matches a section whose brace stands on the next line.
var braceBelow = model.Pattern(`(?m)^([ \t]*\w+)([ \t]*\n\s*)\{`)

// parse reads the sections and options of a file into a tree.
func parse(file, text string) (*entry, error) {
	fail := func(line int, format string, args ...any) (*entry, error) {
		return nil, model.ErrorAt(policy.Pos{File: file, Line: line}, fmt.Errorf(format, args...))
	}
	open := []*entry{{}}
	var comments []string
	text = braceBelow().ReplaceAllString(text, "$1 {$2")
	for i, rest := range strings.Split(text, "\n") {
		for rest = strings.TrimSpace(rest); rest != ""; {
			m := token().FindStringSubmatch(rest)
			switch inside := open[len(open)-1]; {
			case m == nil:
				return fail(i+1, `%q is not understood: expected "NAME {", "NAME: VALUE" or "}"`, rest)
			case m[0][0] == '#':
				comments = append(comments, m[5])
			case m[4] != "" && len(open) == 1:
				return fail(i+1, `this "}" has no matching "{"`)
			case m[4] != "":
				open, comments = open[:len(open)-1], nil
			default:
				e := &entry{name: strings.ToLower(m[1] + m[2]), value: strings.Trim(m[3], " \t\""), line: i + 1, comments: comments}
				inside.children, comments = append(inside.children, e), nil
				if m[1] != "" {
					open = append(open, e)
				}
			}
			rest = strings.TrimSpace(rest[len(m[0]):])
		}
	}
	if last := open[len(open)-1]; len(open) > 1 {
		return fail(last.line, "the section %q is not closed: is the file truncated?", last.name)
	}
	return open[0], nil
}
