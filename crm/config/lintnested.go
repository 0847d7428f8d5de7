package config

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/change/static"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// A file system may stand on another one: mounted below its directory, or a bind mount of
// what lies there. While it is there, the lower one can not be unmounted, and the node is fenced
// for that. Mounted in the wrong order, the lower one hides the upper one, and programs write to
// the wrong disk. So the two have to be tied together.

// mounted is a file system as a resource mounts it.
type mounted struct {
	id, top   string
	cloned    bool
	directory string
	device    string
	source    string // the folder that a bind mount shows; "" for others
	pos       policy.Pos
}

// lintNested objects to a file system that stands on another one without being tied to it.
func (d *decoder) lintNested() {
	d.objectTo(func(c *policy.Config) []objection {
		mounts := mountsOf(c)
		at := map[string]mounted{}
		for _, m := range mounts {
			at[m.directory] = m
		}
		var out []objection
		var ties *tied
		for _, m := range mounts {
			for _, folder := range []string{path.Dir(m.directory), m.source} {
				lower, ok := below(at, folder)
				if !ok || lower.id == m.id {
					continue
				}
				if ties == nil {
					ties = tiesOf(c)
				}
				if ties.carries(lower, m) || folder != m.source && ties.apart[pairOf(lower.top, m.top)] {
					continue
				}
				how := fmt.Sprintf("is mounted on %s", m.directory)
				if folder == m.source {
					how = fmt.Sprintf("shows %s", m.source)
				}
				out = append(out, objection{
					key: "nested " + lower.id + " " + m.id, pos: m.pos, title: "Nested mounts", forcing: true,
					text: fmt.Sprintf("%q %s, which lies in %s of %q (%s), and is not tied to it: the one could hide the other, or keep it from being unmounted, for which the node is fenced; put both into one group, %q first, or write an order and a colocation",
						m.id, how, lower.directory, lower.id, lower.pos, lower.id),
				})
			}
		}
		return out
	})
}

// lintOnMounts warns of a resource with a path on a file system to which it is not tied. Where that is not
// mounted, it would find an empty folder, and write to the node's own disk.
func (d *decoder) lintOnMounts() {
	d.objectTo(func(c *policy.Config) []objection {
		at, isMount := map[string]mounted{}, map[string]bool{}
		for _, m := range mountsOf(c) {
			at[m.directory], isMount[m.id] = m, true
		}
		if len(at) == 0 {
			return nil
		}
		var out []objection
		ties := tiesOf(c)
		for _, r := range fullResources(c) {
			for _, name := range mapkeys.Sorted(r.params) {
				file, _, _ := strings.Cut(r.params[name], " ") // of a command, the program
				m, ok := below(at, path.Clean(file))
				if !ok || isMount[r.id] || m.cloned || ties.place.same(r.id, m.id) {
					continue
				}
				out = append(out, objection{
					key: "on mount " + m.id + " " + r.id, pos: r.at(name), title: "Not tied to its file system", mild: true,
					text: fmt.Sprintf("%s of %q lies in %s of %q (%s), but the two may run on different nodes; put both into one group, %[4]q first, or write an order and a colocation",
						name, r.id, m.directory, m.id, m.pos),
				})
				break
			}
		}
		return out
	})
}

// below finds the file system in which a folder lies.
func below(at map[string]mounted, folder string) (mounted, bool) {
	for ; path.IsAbs(folder) && folder != "/"; folder = path.Dir(folder) {
		if m, ok := at[folder]; ok {
			return m, true
		}
	}
	return mounted{}, false
}

// mountsOf lists the file systems that resources mount.
func mountsOf(c *policy.Config) []mounted {
	var out []mounted
	for _, w := range fullResources(c) {
		names, isMount := map[string]string{"device": "device", "directory": "directory", "fstype": "fstype", "options": "options"}, false
		switch like, known := likeOurs[w.spec.String()]; {
		case w.spec.Class == agents.BuiltIn:
			isMount = w.spec.Type == "filesystem"
		case known:
			names, isMount = like.params, like.typ == "filesystem"
		}
		if !isMount {
			continue
		}
		m := mounted{id: w.id, top: w.top, cloned: w.cloned}
		var binds bool
		for theirs, ours := range names {
			switch value := w.params[theirs]; ours {
			case "directory":
				m.directory, m.pos = path.Clean(value), w.at(theirs)
			case "device":
				m.source, m.device = path.Clean(value), value
			case "fstype":
				binds = binds || slices.Contains([]string{"bind", "rbind", "none"}, value)
			case "options":
				options := strings.Split(value, ",")
				binds = binds || slices.Contains(options, "bind") || slices.Contains(options, "rbind")
			}
		}
		if !binds {
			m.source = ""
		}
		if path.IsAbs(m.directory) {
			out = append(out, m)
		}
	}
	return out
}

// tied says which resources have to be on one node, and which start one after the other. It
// does not look which of two is to start first: the agent refuses a mount that would hide another.
type tied struct {
	place, order unions
	member       map[string]int // of a group: which one
	apart        map[[2]string]bool
}

func pairOf(a, b string) [2]string { return [2]string{min(a, b), max(a, b)} }

// carries says whether the upper file system is only mounted where the lower one is.
func (t *tied) carries(lower, upper mounted) bool {
	if lower.top == upper.top && t.member[lower.id] != t.member[upper.id] {
		return t.member[lower.id] < t.member[upper.id]
	}
	return t.order.same(lower.id, upper.id) && (lower.cloned || t.place.same(lower.id, upper.id))
}

func tiesOf(c *policy.Config) *tied {
	t := &tied{place: unions{}, order: unions{}, member: map[string]int{}, apart: map[[2]string]bool{}}
	top := map[string]string{}
	var walk func(r policy.Resource, outermost string)
	walk = func(r policy.Resource, outermost string) {
		top[r.ID] = outermost
		for i, child := range r.Children {
			if r.Kind == policy.Group {
				t.member[child.ID] = i + 1
			}
			t.place.join(r.ID, child.ID)
			t.order.join(r.ID, child.ID)
			walk(child, outermost)
		}
	}
	for _, r := range c.Resources {
		walk(r, r.ID)
	}
	tags := map[string][]string{}
	for _, tag := range c.Tags {
		tags[tag.ID] = tag.Members
	}
	for _, con := range c.Constraints {
		switch {
		case con.Colocation != nil:
			score := con.Colocation.Score
			switch {
			case strings.HasPrefix(score, "-"):
				if strings.HasSuffix(score, static.Infinity) {
					t.apart[pairOf(top[con.Colocation.Resource], top[con.Colocation.With])] = true
				}
			case score == "" || strings.HasSuffix(score, static.Infinity):
				t.place.joinAll(tags, con.Colocation.Sets, con.Colocation.Resource, con.Colocation.With)
			}
		case con.Order != nil && con.Order.Kind != "Optional" && con.Order.Kind != "Serialize":
			t.order.joinAll(tags, con.Order.Sets, con.Order.First, con.Order.Then)
		}
	}
	return t
}

// unions are sets of names.
type unions map[string]string

func (u unions) find(name string) string {
	for u[name] != "" {
		name = u[name]
	}
	return name
}

func (u unions) same(a, b string) bool { return u.find(a) == u.find(b) }

func (u unions) join(a, b string) {
	if a, b = u.find(a), u.find(b); a != b {
		u[b] = a
	}
}

// joinAll joins what a constraint names.
func (u unions) joinAll(tags map[string][]string, sets []policy.ResourceSet, names ...string) {
	for _, s := range sets {
		names = append(names, s.Resources...)
	}
	names = slices.DeleteFunc(names, func(name string) bool { return name == "" })
	for _, name := range names {
		u.join(names[0], name)
		for _, member := range tags[name] {
			u.join(names[0], member)
		}
	}
}
