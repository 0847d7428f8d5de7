package filesystem

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

// released makes sure, once nothing is mounted on the directory, that nobody on
// this node writes to the file system in another way: through a mount that was
// unmounted lazily, through a copy of it in another mount namespace, through a
// second mount. Only then may another node mount it.
//
// Invariant: a stop that says "ok" is certain of that, also when the mount had gone before
// the stop began. What was never mounted here since this boot is no concern of this stop,
// even if its device is in use; then there is a remark.
func (u *unmounting) released(ctx context.Context) (remark string, err error) {
	u.src.recall(u.agent.traces.of(u.cfg))
	known := u.src.trace != nil
	if u.src.kind == virtual || u.cfg.options.readOnly || !known && (u.src.kind != block || u.src.dev == 0) {
		return "", nil // it is in this node's memory, nobody writes, or it was never here
	}
	since, polite, pause := time.Now(), u.politeUntil(), time.Millisecond
	var left *remains
	for {
		busy, doubt := u.busyDevice()
		if !busy && doubt == nil {
			return "", nil
		}
		if left != nil && (u.late(time.Now()) || ctx.Err() != nil) {
			return "", u.stillUsed(*left) // as it was a moment ago: another search could take too long
		}
		// The kernel may take a moment to let go of a device. Of other sources only
		// their users can be found.
		if now := time.Now(); !known || !u.byDevice() || now.After(since.Add(busyGrace)) || ctx.Err() != nil {
			s := u.detached()
			left = &remains{users: s.holders(), copies: u.copies(), doubt: doubt}
			switch {
			case left.none() && !u.byDevice():
				return "", nil
			case !known && !left.ofOurs(u.dir):
				return fmt.Sprintf("%s is not mounted on %s, but is in use%s", u.cfg.device, u.dir, u.others(*left)), nil
			}
			known = true
			u.tellWait(now, func() error { return u.stillUsed(*left) })
			u.evict(s, left.users, now.After(polite))
			u.unmountOthers(ctx, now.After(polite))
		}
		pause = u.wait(ctx, pause)
	}
}

// unmountOthers ends further mounts of the device, such as a bind mount that a backup has left. Where
// the programs that use a file system may be ended, so may these: else the machine would be.
func (u *unmounting) unmountOthers(ctx context.Context, hard bool) {
	t, err := readTable()
	if err != nil || !u.cfg.kill || !u.byDevice() {
		return
	}
	mounts := t.of(u.src)
	if len(mounts) == 0 {
		return
	}
	if err := u.try(ctx, mounts); err != nil {
		s := newSearch(mounts, mounts[0].Mountpoint)
		u.evict(s, s.holders(), hard)
		return
	}
	u.agent.log.Warn("the device was also mounted elsewhere, and has been unmounted there", "device", u.cfg.device, "directory", mounts[0].Mountpoint)
}

// byDevice says whether the device itself tells if it is free. Others share it
// while further subvolumes of it are mounted.
func (u *unmounting) byDevice() bool {
	if u.src.kind != block || u.src.dev == 0 {
		return false
	}
	if !u.cfg.options.subvolume {
		return true
	}
	t, err := readTable()
	return err == nil && len(t.of(u.src)) == 0
}

// busyDevice says whether somebody has the device. Where the device can not tell,
// it counts as busy until no user is found.
func (u *unmounting) busyDevice() (bool, error) {
	if !u.byDevice() {
		return true, nil
	}
	return u.src.held()
}

// remains is what still uses a file system that is not mounted any more.
type remains struct {
	users  []holder // through a mount that is at no directory any more
	copies []copied // in other mount namespaces
	doubt  error    // why the device could not be asked
}

func (r remains) none() bool { return len(r.users) == 0 && len(r.copies) == 0 }

// ofOurs says whether the remains can only be those of a mount on our directory.
func (r remains) ofOurs(dir string) bool {
	return len(r.users) > 0 || slices.ContainsFunc(r.copies, func(c copied) bool { return c.mountpoint == dir })
}

// stillUsed names the users of the file system.
func (u *unmounting) stillUsed(left remains) error {
	what := "it is"
	if u.src.kind == block {
		what = "the device is"
	}
	gone := "is no longer mounted on %s"
	if u.did {
		gone = "was unmounted from %s"
	}
	return fmt.Errorf("%s "+gone+", but %s still in use%s", u.cfg.device, u.dir, what, u.others(left))
}

// others names the users of a device or file system that is not mounted on its directory.
func (u *unmounting) others(left remains) string {
	who := u.usersOf(left)
	if len(who) == 0 {
		return ", although no process or mount on this host holds it: the device was unmounted lazily, or is mounted in another container or on the container host"
	}
	return ": " + strings.Join(who, "; ")
}

// usersOf names all that this host shows to use it.
func (u *unmounting) usersOf(left remains) []string {
	var who []string
	if len(left.users) > 0 {
		who = append(who, "it was unmounted lazily, and is held by "+list(left.users))
	}
	if t, err := readTable(); err == nil && u.src.kind == block {
		if other := t.of(u.src); len(other) > 0 {
			who = append(who, "it is also mounted on "+other[0].Mountpoint)
		}
	}
	if len(left.copies) > 0 {
		texts := lists.Strings(left.copies)
		who = append(who, "it is mounted in the mount namespace of "+strings.Join(texts, ", "))
	}
	if u.src.dev != 0 && u.src.kind == block {
		for _, user := range kernelUsers(u.src.dev) {
			who = append(who, "it is used "+user)
		}
		if tool := toolOn(u.src.dev, runningTools()); tool != "" {
			who = append(who, "it is used by "+tool)
		}
	}
	if left.doubt != nil {
		who = append(who, left.doubt.Error())
	}
	return who
}

// leftBehind names the users of a file system that was mounted here and no longer is; "" if
// there are none, or it never was. An unused one is forgotten, so that later users of the
// device are not attributed to this resource.
func (a *Agent) leftBehind(c config, s source, dir string) string {
	if s.trace == nil || s.kind == virtual || c.options.readOnly {
		return ""
	}
	u := &unmounting{agent: a, cfg: c, src: s, dir: dir}
	if busy, doubt := u.busyDevice(); busy || doubt != nil {
		left := remains{users: u.detached().holders(), copies: u.copies(), doubt: doubt}
		if u.byDevice() || !left.none() {
			return u.stillUsed(left).Error()
		}
	}
	a.traces.end(c)
	return ""
}

// detached looks for processes that use the file system through a mount that is
// at no directory of their own mount namespace any more.
func (u *unmounting) detached() search {
	attached := map[string]map[uint64]bool{} // by mount namespace
	fs := map[uint64]bool{u.src.dev: true}
	if u.src.trace != nil {
		fs[u.src.trace.FS] = true
	}
	return search{fs: fs, wanted: func(pid int, st unix.Statx_t) bool {
		if !u.src.knows(st) {
			return false
		}
		ns := target(procFile(pid, "ns/mnt"))
		ids, read := attached[ns]
		if !read {
			ids = mountsOf(pid, ns).ids()
			attached[ns] = ids
		}
		return len(ids) > 0 && !ids[st.Mnt_id]
	}}
}

// knows says whether a file is on the file system, as far as that is known.
func (s source) knows(st unix.Statx_t) bool {
	fs := unix.Mkdev(st.Dev_major, st.Dev_minor)
	if s.kind == block && s.dev != 0 && fs == s.dev {
		return true
	}
	// Of a server, several mounts can share one file system; and btrfs gives each
	// subvolume a number of its own. The mount itself tells. It is also all that is known of a shut-down XFS.
	return s.trace != nil && slices.Contains(s.trace.Mounts, int(st.Mnt_id)) && (fs == s.trace.FS || fs == 0 || s.trace.Type == "btrfs")
}
