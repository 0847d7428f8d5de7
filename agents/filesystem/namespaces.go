package filesystem

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"
)

// copied is a mount of our file system in another mount namespace. The kernel
// copies all mounts when a namespace is made, as for a container or for a unit
// with a file system of its own, and an umount here need not reach the copy.
type copied struct {
	pid        int
	name       string
	mountpoint string
}

func (c copied) String() string {
	return fmt.Sprintf("%s (process %d) on %s", c.name, c.pid, c.mountpoint)
}

// copies finds the mounts of the file system in other namespaces, one for each.
//
// A block device counts wherever it is mounted. What comes from a server, or is
// bound, may be mounted by others on their own account: it counts where it shows
// the same directory, no mount of our own namespace explains it, and a process
// uses it.
func (u *unmounting) copies() []copied {
	own := target("/proc/self/ns/mnt")
	seen := map[string]bool{own: true}
	var all []copied
	for _, pid := range processes() {
		ns := target(procFile(pid, "ns/mnt"))
		if seen[ns] {
			continue
		}
		seen[ns] = true
		for _, m := range mountsOf(pid, ns) {
			if u.isCopy(m) && (u.src.kind == block || usedIn(ns, m)) {
				all = append(all, copied{pid: pid, name: processName(pid), mountpoint: m.Mountpoint})
				break
			}
		}
	}
	return all
}

// followers are the copies of some mounts that an umount here takes along, as in a unit with
// PrivateTmp (mount_namespaces(7)). A process that uses one keeps our mount busy.
func followers(mounts table) (all table) {
	groups := map[string]bool{}
	for _, m := range mounts {
		for field := range strings.FieldsSeq(m.Optional) {
			if group, ok := strings.CutPrefix(field, "shared:"); ok {
				groups[field], groups["master:"+group] = true, true
			}
		}
	}
	seen := map[string]bool{target("/proc/self/ns/mnt"): true}
	for _, pid := range processes() {
		ns := target(procFile(pid, "ns/mnt"))
		if seen[ns] || len(groups) == 0 {
			continue
		}
		seen[ns] = true
		for _, m := range mountsOf(pid, ns) {
			same := slices.ContainsFunc(mounts, func(ours *mountinfo.Info) bool { return ours.Mountpoint == m.Mountpoint })
			if same && slices.ContainsFunc(strings.Fields(m.Optional), func(field string) bool { return groups[field] }) {
				all = append(all, m)
			}
		}
	}
	return all
}

func (u *unmounting) isCopy(m *mountinfo.Info) bool {
	if u.src.kind == block {
		return u.src.is(m)
	}
	tr := u.src.trace
	// The kernel gives the number of a file system without a device to the next one, as to a container's /dev.
	if tr == nil || u.src.kind == binding || numberOf(m) != tr.FS || m.Root != tr.Root || tr.Type != "" && m.FSType != tr.Type {
		return false
	}
	t, err := readTable()
	if err != nil {
		return true
	}
	for _, here := range t {
		if numberOf(here) == tr.FS && here.Root == tr.Root {
			return false
		}
	}
	return true
}

// usedIn says whether a process of a mount namespace uses one of its mounts.
func usedIn(ns string, m *mountinfo.Info) bool {
	s := search{wanted: func(pid int, st unix.Statx_t) bool {
		return st.Mnt_id == uint64(m.ID) && target(procFile(pid, "ns/mnt")) == ns
	}}
	return len(s.holders()) > 0
}

// mountsOf is the table of mounts of a process's namespace; none if it can not be
// read. Our own is read through ourselves: a process may see only a part of it.
func mountsOf(pid int, ns string) table {
	if ns == target("/proc/self/ns/mnt") {
		t, _ := readTable()
		return t
	}
	f, err := os.Open(procFile(pid, "mountinfo"))
	if err != nil {
		return nil
	}
	defer f.Close()
	t, _ := mountinfo.GetMountsFromReader(f, nil)
	return t
}
