package lint

import (
	"path"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// A service that runs without its file system mostly starts well, on empty data, and what it writes stays behind on
// the node. No monitor sees that, so only the configuration can show it.

// mount is a resource that mounts a file system.
type mount struct {
	*primitive
	directory string
	source    string // the folder that a bind mount shows; "" for others
}

func mountsOf(all []*primitive) (out []mount) {
	for _, p := range all {
		if !p.is(trait.Mount) || !path.IsAbs(p.params["directory"]) {
			continue
		}
		m, options := mount{primitive: p, directory: path.Clean(p.params["directory"])}, strings.Split(p.params["options"], ",")
		if slices.Contains([]string{"bind", "rbind", "none"}, p.params["fstype"]) || slices.Contains(options, "bind") || slices.Contains(options, "rbind") {
			m.source = path.Clean(p.params["device"])
		}
		out = append(out, m)
	}
	return out
}

// MountPoints returns the directories on which resources mount file systems, by primitive.
func MountPoints(c *policy.Config) map[string]string {
	out := map[string]string{}
	for _, m := range index(Input{Config: c}).mounts {
		out[m.ID] = m.directory
	}
	return out
}

// mountFinder returns a search for the file system in which a folder lies.
func (c *config) mountFinder() func(folder string) (mount, bool) {
	at := map[string]mount{}
	for _, m := range c.mounts {
		at[m.directory] = m
	}
	return func(folder string) (mount, bool) {
		for ; path.IsAbs(folder) && folder != "/"; folder = path.Dir(folder) {
			if m, ok := at[folder]; ok {
				return m, true
			}
		}
		return mount{}, false
	}
}

// nestedMounts finds a file system that is mounted inside another, or binds a folder of it, and is not tied to it.
func nestedMounts(c *config) (out finding.List) {
	around := c.mountFinder()
	for _, m := range c.mounts {
		for _, folder := range []string{path.Dir(m.directory), m.source} {
			lower, ok := around(folder)
			if !ok || lower.ID == m.ID || c.ties().carries(lower, m.primitive) || folder != m.source && c.ties().apart[pairOf(lower.top.ID, m.top.ID)] {
				continue
			}
			how := "is mounted on " + m.directory
			if folder == m.source {
				how = "shows " + m.source
			}
			out = append(out, raise(finding.NeedsForce, m.warnAt("directory",
				"%q %s, which is under %s of %q (%s), but does not depend on it: group them, %[4]q first",
				m.ID, how, lower.directory, lower.ID, lower.at("directory")), lower.ID))
		}
	}
	return out
}

// pathsOnMounts finds a resource with a path on a file system that may be mounted on another node.
func pathsOnMounts(c *config) (out finding.List) {
	if len(c.mounts) == 0 {
		return nil
	}
	around := c.mountFinder()
	for _, p := range c.primitives {
		for _, name := range mapkeys.Sorted(p.params) {
			file, _, _ := strings.Cut(p.params[name], " ") // of a command, the program
			if m, ok := around(path.Clean(file)); ok && !p.is(trait.Mount) && !m.cloned && !c.ties().place.same(p.ID, m.ID) {
				f := p.warnAt(name, "%s of %q is under %s of %q (%s), but the two may run on different nodes; put both into one group, %[4]q first",
					name, p.ID, m.directory, m.ID, m.at("directory"))
				f.Object = m.ID
				out = append(out, f)
				break
			}
		}
	}
	return out
}

// removedMounts finds a service that stays when the file system before it is removed, untied, or given another directory or device.
func removedMounts(c *config) (out finding.List) {
	if c.old == nil || len(c.old.mounts) == 0 {
		return nil
	}
	byDirectory, users := map[string][]mount{}, c.old.usersOfMounts()
	for _, m := range c.mounts {
		byDirectory[m.directory] = append(byDirectory[m.directory], m)
	}
	for _, m := range c.old.mounts {
		for _, user := range users[m.ID] {
			p, now := c.byID[user.ID], byDirectory[m.directory]
			if p == nil || !p.isService() || p.is(trait.Mount) {
				continue
			}
			if i := slices.IndexFunc(now, func(s mount) bool { return s.cloned || c.ties().carries(s, p) }); i < 0 {
				out = append(out, p.warn("%q may run without %q after this change, and would then access %s on the node's local disk", p.ID, m.ID, m.directory))
				break
			} else if now[i].params["device"] != m.params["device"] {
				out = append(out, p.warn("%q would use a different device for %s: unless the new device is the same disk or a copy, the service will see different data", p.ID, m.directory))
				break
			}
		}
	}
	return out
}

// usersOfMounts are the primitives that follow each file system: in its group, or by a colocation and an order.
func (c *config) usersOfMounts() map[string][]policy.Resource {
	followers, users := map[*policy.Resource][]policy.Resource{}, map[string][]policy.Resource{}
	for _, o := range c.orders() {
		if first, then := c.tops[o.First], c.tops[o.Then]; then != nil && then != first && c.ties().order.same(o.First, o.Then) && c.ties().place.same(o.First, o.Then) {
			followers[first] = append(followers[first], static.Primitives(*then)...)
		}
	}
	for _, m := range c.mounts {
		members := static.Primitives(*m.top)
		users[m.ID] = slices.Concat(members[indexOf(members, m.ID)+1:], followers[m.top])
	}
	return users
}

// lateMounts finds a server that runs with a file system and waits for none.
func lateMounts(c *config) (out finding.List) {
	if len(c.mounts) == 0 {
		return nil
	}
	t, beside := c.ties(), map[string][]mount{}
	for _, m := range c.mounts {
		beside[t.place.find(m.ID)] = append(beside[t.place.find(m.ID)], m)
	}
	for _, p := range c.primitives {
		near := beside[t.place.find(p.ID)]
		if len(near) > 0 && !p.cloned && p.mayKeepData() && !slices.ContainsFunc(near, func(m mount) bool { return t.carries(m, p) }) {
			out = append(out, p.warn("%q does not wait for %q: it may access %s on the local disk before the mount; list the file system first, or add after = [%[2]s]",
				p.ID, near[0].ID, near[0].directory))
		}
	}
	return out
}

// mayKeepData reports whether a resource is a server, and by its name not one that provides a disk.
func (p *primitive) mayKeepData() bool {
	name := p.Type + " " + p.params["unit"]
	if slices.ContainsFunc([]string{"iscsi", "drbd", "lvm", "crypt", "multipath", "rbd", "nvm", "zfs"}, func(s string) bool { return strings.Contains(name, s) }) {
		return false
	}
	return p.isService() && (p.is(trait.Unit|trait.Process|trait.Database) || len(p.serverClaim()) > 0)
}
