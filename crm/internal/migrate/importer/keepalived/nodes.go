package keepalived

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// maxNodes bounds the @IDs of one file.
const maxNodes = 32

// node is the configuration as one node reads it.
type node struct {
	id   string // from @ID
	file string
	root *statement
}

// read reads each file, once for each @ID in it.
func (t *translator) read(files []File, include Include) (nodes []node, err error) {
	spent := &budget{}
	for _, f := range files {
		expand := func(id string) (*expander, error) {
			e := &expander{id: id, include: include, spent: spent, values: map[string]string{}}
			return e, e.file(f)
		}
		e, err := expand("")
		if err != nil {
			return nil, err
		}
		ids := e.ids
		if len(ids) > maxNodes {
			return nil, errorAt(policy.Pos{File: f.Name, Line: 1}, "the conditional lines (@ID) refer to more than %d nodes", maxNodes)
		}
		if len(ids) < 2 { // the lines with @^ID are those of another node
			ids = append(ids, "")
		}
		for _, id := range ids {
			if len(ids) > 1 {
				if e, err = expand(id); err != nil {
					return nil, err
				}
			}
			root, err := parse(e.lines)
			if err != nil {
				return nil, err
			}
			t.missing = cmp.Or(t.missing, e.missing)
			t.dropIgnored(root)
			nodes, t.remarks = append(nodes, node{id, f.Name, root}), append(t.remarks, e.remarks...)
		}
	}
	return nodes, nil
}

// nodeNames guesses the names of nodes from the first source that tells them all apart.
func nodeNames(nodes []node) []string {
	sources := []func(node) string{
		func(n node) string {
			for _, defs := range n.root.all("global_defs") {
				return defs.last("router_id").word(1)
			}
			return ""
		},
		func(n node) string {
			return strings.Trim(strings.NewReplacer("keepalived", "", ".conf", "").Replace(filepath.Base(n.file)), "._-")
		},
		func(n node) string { return filepath.Base(strings.TrimSuffix(filepath.Dir(n.file), configDir)) },
	}
	var names []string
	for _, source := range sources {
		names = nil
		for _, n := range nodes {
			if name := cmp.Or(n.id, source(n)); name != "" && name == identifier(name) && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
		if len(names) == len(nodes) {
			return names
		}
	}
	names = nil
	for i := range nodes {
		names = append(names, fmt.Sprintf("node%d", i+1))
	}
	return names
}

// identity is the same for the statements of two nodes that define one object.
func identity(s *statement) string {
	if s.is("virtual_server") {
		return s.String() + " " + strings.ToLower(cmp.Or(s.last("protocol").word(1), "tcp"))
	}
	return s.String()
}

// merge makes one list of the statements of all nodes.
func (t *translator) merge(nodes []node) {
	first := map[string]*statement{}
	t.nodes = nodeNames(nodes)
	for i, name := range t.nodes {
		own := map[string]*statement{}
		for _, s := range nodes[i].root.children {
			if s.is("net_namespace") {
				s.used, t.namespaces[name], t.top = true, s, append(t.top, s)
				continue
			}
			key := identity(s)
			if earlier := own[key]; earlier != nil && s.is(topLevel[1:]...) {
				t.fail(s, "%s is already defined at %s", s, earlier.pos)
			}
			keys, taken := []string{key, addressKey(s)}, first[key]
			if i > 0 && own[keys[1]] == nil {
				taken = cmp.Or(first[keys[1]], taken) // nodes may call one instance by different names
			}
			if taken == nil || own[key] != nil {
				taken, t.top = s, append(t.top, s)
			} else {
				t.pair(taken, s, name)
			}
			for _, k := range slices.DeleteFunc(keys, func(k string) bool { return k == "" }) {
				own[k], first[k] = s, cmp.Or(first[k], taken)
			}
			if t.owners[taken] = append(t.owners[taken], name); s.is("vrrp_instance") {
				t.rank(taken, s, name)
			}
		}
		if i == 0 {
			t.top = append(t.top, &statement{comments: nodes[0].root.comments, used: true})
		}
	}
	t.gatherGlobals()
}

func (t *translator) gatherGlobals() {
	for _, s := range t.top {
		if !s.is("global_defs") {
			continue
		}
		s.used, t.global.children = true, append(t.global.children, s.children...)
		if len(t.owners[s]) < len(t.nodes) && len(s.children) > 0 {
			t.remark(s, "", "global_defs: not every node has this block; a cluster has one configuration, so it applies to all nodes")
		}
	}
}

// addressesOf are the addresses of an instance, without their prefix lengths.
func addressesOf(s *statement) []string {
	if !s.is("vrrp_instance") {
		return nil
	}
	return addressesIn(s, "virtual_ipaddress")
}

// addressKey is the first address of an instance, else "".
func addressKey(s *statement) string { return cmp.Or(addressesOf(s)...) }

// rank notes the claim of a node to an instance.
func (t *translator) rank(instance, s *statement, name string) {
	state := s.last("state")
	if state != nil && !strings.EqualFold(state.word(1), "MASTER") && !strings.EqualFold(state.word(1), "BACKUP") {
		t.remark(state, "", "state %s is neither MASTER nor BACKUP, and is taken as BACKUP", state.word(1))
	}
	// nopreempt has no effect on an instance that begins as master.
	master := strings.EqualFold(state.word(1), "MASTER")
	preempts := !s.last("nopreempt", "preempt").is("nopreempt") || master
	t.ranks[instance] = append(t.ranks[instance], rank{name, t.number(s.last("priority"), 100, 1, 255), preempts, master})
}

// pair notes another node's definition of an object that is taken.
func (t *translator) pair(taken, other *statement, node string) {
	if a, b := addressesOf(taken), addressesOf(other); len(a) > 0 && len(b) > 0 && !slices.ContainsFunc(a, func(address string) bool { return slices.Contains(b, address) }) {
		t.fail(other, "%s has no address in common with the instance of the same name at %s; if they are separate instances, rename one of them", other, taken.pos)
	}
	t.twins[taken] = append(t.twins[taken], &twin{statement: other, node: node})
}
