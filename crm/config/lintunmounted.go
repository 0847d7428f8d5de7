package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/change/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// A service that runs without its file system mostly starts well, on empty data. What it writes then stays
// behind on the node. No monitor sees that, so the configuration has to be questioned.

// lintRemovedMounts warns of a service that stays when the file system before it is removed, untied, or
// given another directory or device.
func (d *decoder) lintRemovedMounts() {
	if d.opt.InForce == nil {
		return
	}
	before := mountsOf(d.opt.InForce)
	if len(before) == 0 {
		return
	}
	users := usersOfMounts(d.opt.InForce, before)
	d.objectTo(func(c *policy.Config) (out []objection) {
		mounts, services, ties := map[string][]mounted{}, map[string]fullResource{}, tiesOf(c) // mounts by directory and by name
		for _, m := range mountsOf(c) {
			mounts[m.directory], mounts[m.id] = append(mounts[m.directory], m), []mounted{m}
		}
		for _, w := range fullResources(c) {
			if isService(w) && mounts[w.id] == nil {
				services[w.id] = w
			}
		}
		for _, m := range before {
			for _, name := range users[m.id] {
				w, stays := services[name]
				i := slices.IndexFunc(mounts[m.directory], func(s mounted) bool { return s.cloned || ties.carries(s, mounted{id: w.id, top: w.top}) })
				if !stays || i >= 0 && mounts[m.directory][i].device == m.device {
					continue
				}
				text := fmt.Sprintf("%q may run without %q after this change: in %s it would read and write the node's own disk", name, m.id, m.directory)
				if i >= 0 {
					text = fmt.Sprintf("%q gets another device in %s: unless that is the same disk or a copy, it runs on other data", name, m.directory)
				}
				out = append(out, objection{key: "unmounted " + m.id, pos: w.written.Pos, title: withoutMount, mild: true, text: text})
				break
			}
		}
		return out
	})
}

// usersOfMounts are the primitives that follow each file system: in its group, or by a colocation and an order.
func usersOfMounts(c *policy.Config, mounts []mounted) map[string][]string {
	tops, ties, followers := topResources(c), tiesOf(c), map[*policy.Resource][]policy.Resource{}
	for _, con := range c.Constraints {
		if o := con.Order; o != nil && tops[o.Then] != nil && tops[o.Then] != tops[o.First] && ties.order.same(o.First, o.Then) && ties.place.same(o.First, o.Then) {
			followers[tops[o.First]] = append(followers[tops[o.First]], static.Primitives(*tops[o.Then])...)
		}
	}
	users := map[string][]string{}
	for _, m := range mounts {
		members := static.Primitives(*tops[m.id])
		at := slices.IndexFunc(members, func(r policy.Resource) bool { return r.ID == m.id })
		for _, r := range slices.Concat(members[at+1:], followers[tops[m.id]]) {
			users[m.id] = append(users[m.id], r.ID)
		}
	}
	return users
}

// lintLateMounts warns of a server that runs with a file system and waits for none.
func (d *decoder) lintLateMounts() {
	c := d.out.Policy
	mounts := mountsOf(c)
	if len(mounts) == 0 {
		return
	}
	ties, beside := tiesOf(c), map[string][]mounted{}
	for _, m := range mounts {
		beside[ties.place.find(m.id)] = append(beside[ties.place.find(m.id)], m)
	}
	for _, w := range fullResources(c) {
		all := beside[ties.place.find(w.id)]
		if len(all) > 0 && !w.cloned && mayKeepData(w) && !slices.ContainsFunc(all, func(m mounted) bool { return ties.carries(m, mounted{id: w.id, top: w.top}) }) {
			d.advise(w.id, "Before its file system", "%q does not wait for %q: if it uses %s, it reads and writes the node's own disk; write the file system first in the group, or add after = [%[2]s]",
				w.id, all[0].id, all[0].directory)
		}
	}
}

// mayKeepData reports whether a resource is a server, and by its name none that provides a disk.
func mayKeepData(w fullResource) bool {
	name := w.spec.Type + " " + w.params["unit"]
	if slices.ContainsFunc([]string{"iscsi", "drbd", "lvm", "crypt", "multipath", "rbd", "nvm", "zfs"}, func(s string) bool { return strings.Contains(name, s) }) {
		return false
	}
	return isService(w) && (len(serverOf(w)) > 0 || slices.Contains([]string{"systemd", "service", "lsb"}, w.spec.Class) || slices.Contains([]string{"systemd", "process", "postgres"}, w.spec.Type))
}
