package vmtest

import (
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// leftovers detects what a lab leaves on this machine. Only a process or a mount can keep a namespace
// alive, so checking those covers namespaces too.
type leftovers struct {
	lab    testLab
	before []string
}

func (l testLab) watchLeftovers() leftovers {
	// Orphans become children of this process, so no process of a lab escapes the inventory.
	l.check(unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0))
	return leftovers{l, l.inventory()}
}

func (o leftovers) check() {
	o.lab.Helper()
	var added []string
	if !testenv.Poll(func() bool {
		added = slices.DeleteFunc(o.lab.inventory(), func(item string) bool { return slices.Contains(o.before, item) })
		return len(added) == 0
	}) {
		o.lab.Errorf("the lab left behind:\n%s", strings.Join(added, "\n"))
	}
}

// inventory lists the child processes, mounts, interfaces, and the lab's cgroups and files.
func (l testLab) inventory() []string {
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	l.check(err)
	items := strings.Split(string(mounts), "\n")
	interfaces, err := net.Interfaces()
	l.check(err)
	for _, i := range interfaces {
		items = append(items, "interface "+i.Name)
	}
	var ns unix.Stat_t
	l.check(unix.Stat("/proc/self/ns/pid", &ns))
	cgroups := "hf" + strconv.FormatUint(ns.Ino, 10) + "-*" // as named in the PID namespace of internal/testrun
	for _, pattern := range []string{l.dir(), "/var/tmp/holdfast-disk-*", "/sys/fs/cgroup/" + cgroups, "/sys/fs/cgroup/*/" + cgroups} {
		paths, _ := filepath.Glob(pattern)
		items = append(items, paths...)
	}
	lists, _ := filepath.Glob("/proc/self/task/*/children")
	for _, list := range lists {
		children, _ := os.ReadFile(list)
		for pid := range strings.FieldsSeq(string(children)) {
			if args, _ := os.ReadFile("/proc/" + pid + "/cmdline"); len(args) > 0 { // empty once it has exited
				items = append(items, "process "+pid+": "+strings.ReplaceAll(string(args), "\x00", " "))
			}
		}
	}
	return items
}
