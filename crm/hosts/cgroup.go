package hosts

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"
)

// idPrefix starts the names of a lab's cgroups: hf-PID-N. All PID namespaces share the cgroups but not
// the process IDs, so in a nested namespace the prefix includes the namespace's inode.
func idPrefix() string {
	const initialNamespace = 0xEFFFFFFC // PROC_PID_INIT_INO
	var ns unix.Stat_t
	if err := unix.Stat("/proc/self/ns/pid", &ns); err != nil || ns.Ino == initialNamespace {
		return "hf-"
	}
	return fmt.Sprintf("hf%d-", ns.Ino)
}

// newID makes a name that no other lab on this machine has.
func newID() string { return fmt.Sprintf("%s%d-%d", idPrefix(), os.Getpid(), labs.Add(1)) }

var labs atomic.Int64 // how many this process has made

// hierarchies are the mounted cgroup file systems: one, or with version 1 one
// for each controller.
func hierarchies() ([]string, error) {
	mounts, err := mountinfo.GetMounts(mountinfo.FSTypeFilter("cgroup", "cgroup2"))
	var found []string
	for _, m := range mounts {
		if m.Root == "/" {
			found = append(found, m.Mountpoint)
		}
	}
	slices.Sort(found)
	return slices.Compact(found), err
}

// makeCgroups makes a cgroup in every hierarchy: without them the hosts'
// systemds would share the cgroups of their units.
func makeCgroups(name string) ([]string, error) {
	all, err := hierarchies()
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, errors.New("the root of the cgroup file system is not mounted, so the hosts would share their systemd units")
	}
	var made []string
	for _, root := range all {
		dir := filepath.Join(root, name)
		if err := os.Mkdir(dir, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
			return made, err
		}
		made = append(made, dir)
		// A new cpuset has no processors, and takes no process before it has.
		for _, file := range []string{"cpuset.cpus", "cpuset.mems"} {
			inherited, err := os.ReadFile(filepath.Join(root, file))
			if err != nil {
				continue
			}
			if err := os.WriteFile(filepath.Join(dir, file), inherited, 0); err != nil && strings.HasSuffix(root, "cpuset") {
				return made, err
			}
		}
	}
	return made, nil
}

// LeaveSession moves this process out of the cgroups in which it was started: what ends
// them, as a logout may do, does not end the process any more. back returns it to the
// top, and removes what was made.
func LeaveSession() (back func() error, err error) {
	made, err := makeCgroups(fmt.Sprintf("%s%d-keeper", idPrefix(), os.Getpid()))
	move := func(into func(string) string) (err error) {
		for _, dir := range made {
			err = errors.Join(err, os.WriteFile(filepath.Join(into(dir), "cgroup.procs"), []byte("0"), 0))
		}
		return err
	}
	back = func() error {
		err := errors.Join(move(filepath.Dir), removeCgroups(made))
		// Threads that are just ending are not moved.
		for deadline := time.Now().Add(10 * time.Second); errors.Is(err, unix.EBUSY) && time.Now().Before(deadline); {
			time.Sleep(time.Millisecond)
			err = removeCgroups(made)
		}
		return err
	}
	if err == nil {
		err = move(func(dir string) string { return dir })
	}
	return back, err
}

// removeCgroups removes cgroups with all below them; nothing may run in them.
func removeCgroups(dirs []string) error {
	var errs []error
	for _, top := range dirs {
		var below []string
		err := filepath.WalkDir(top, func(path string, d fs.DirEntry, err error) error {
			if err == nil && d.IsDir() {
				below = append(below, path)
			}
			return nil // what is gone is gone
		})
		errs = append(errs, err)
		for _, dir := range slices.Backward(below) {
			if err := unix.Rmdir(dir); err != nil && !errors.Is(err, unix.ENOENT) {
				errs = append(errs, fmt.Errorf("cgroup %s: %w", dir, err))
			}
		}
	}
	return errors.Join(errs...)
}

// sweepCgroups removes what labs of processes that were killed have left.
func sweepCgroups(log hclog.Logger) {
	all, err := hierarchies()
	if err != nil {
		return
	}
	for _, root := range all {
		left, _ := filepath.Glob(filepath.Join(root, idPrefix()+"*"))
		for _, dir := range left {
			pid, _, _ := strings.Cut(strings.TrimPrefix(filepath.Base(dir), idPrefix()), "-")
			n, err := strconv.Atoi(pid)
			if err != nil || alive(n) {
				continue
			}
			if err := removeCgroups([]string{dir}); err != nil {
				log.Debug("a cgroup of an earlier run is still in use", "cgroup", dir, "error", err)
			}
		}
	}
}
