package filesystem

import (
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// People unmount a disk to check, resize or overwrite it. The kernel keeps only this node from mounting it
// meanwhile, so such a program is reported like a mount on another directory.

// toolNames begin the names of those programs. To look at the files of all processes would take too long.
var toolNames = []string{"fsck", "e2fsck", "mkfs", "mke2fs", "resize2fs", "tune2fs", "debugfs", "xfs_repair", "btrfs", "dd"}

// runningTools are their processes.
func runningTools() []int {
	return slices.DeleteFunc(processes(), func(pid int) bool {
		name := processName(pid)
		return !slices.ContainsFunc(toolNames, func(tool string) bool { return strings.HasPrefix(name, tool) })
	})
}

// recentTools shares one such list among the monitors of many file systems.
type recentTools struct {
	mu   sync.Mutex
	at   time.Time
	pids []int
}

func (r *recentTools) list() []int {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.at) > time.Second {
		r.pids, r.at = runningTools(), time.Now()
	}
	return r.pids
}

// toolOn names one of some processes that has a block device open for writing, or is "".
func toolOn(dev uint64, pids []int) string {
	for _, pid := range pids {
		files, _ := os.ReadDir(procFile(pid, "fd")) // it may have ended
		for _, file := range files {
			path := procFile(pid, "fd/"+file.Name())
			st, ok := look(path)
			if !ok || st.Mode&unix.S_IFMT != unix.S_IFBLK || unix.Mkdev(st.Rdev_major, st.Rdev_minor) != dev {
				continue
			}
			if link, err := file.Info(); err == nil && link.Mode()&0o200 != 0 { // the link shows how it was opened
				return holder{pid: pid, name: processName(pid), how: "writes to " + target(path)}.String()
			}
		}
	}
	return ""
}
