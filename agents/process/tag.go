package process

import (
	"fmt"
	"hash/fnv"
	"os"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents/internal/proc"
)

// A program that daemonizes leaves its session, and many, such as nginx, then overwrite their environment
// with a process title. Neither session nor mark finds them. So each command also gets a number as its soft
// RLIMIT_LOCKS, which all descendants inherit and which has limited nothing since Linux 2.4.25
// (getrlimit(2)). Unlike a cgroup, that needs neither systemd nor root.
//
// Invariant: a stop succeeds only when no process with the resource's tag is left.

// tagFor is the tag of the resource with this pid file.
func tagFor(pidfile string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(pidfile))
	return h.Sum64()>>2 | 1<<62
}

// isTag tells a tag from a limit that somebody has set.
func isTag(limit uint64) bool { return limit>>62 == 1 }

// setTag tags a process that has not forked yet. For another user's process that needs CAP_SYS_RESOURCE.
func setTag(pid int, pidfile string) error {
	return unix.Prlimit(pid, unix.RLIMIT_LOCKS, &unix.Rlimit{Cur: tagFor(pidfile), Max: unix.RLIM_INFINITY}, nil)
}

// tagOf is the tag of a process, or 0. A tag in a container belongs to that container's own daemon.
func tagOf(pid int) uint64 {
	limits, _ := os.ReadFile(fmt.Sprintf("/proc/%d/limits", pid)) // it may have ended
	_, rest, _ := strings.Cut(string(limits), "Max file locks")
	soft, _, _ := strings.Cut(strings.TrimLeft(rest, " "), " ")
	tag, err := strconv.ParseUint(soft, 10, 64)
	if err != nil || !proc.SameNamespace(pid) {
		return 0
	}
	return tag
}

// ownTag is set if this daemon was itself started from a resource, as in a login through a managed sshd.
// All of its children have that tag, so it identifies nothing.
var ownTag = sync.OnceValue(func() uint64 { return tagOf(os.Getpid()) })

// hasTag says whether a process descends from the resource with this pid file.
func hasTag(pid int, pidfile string) bool {
	tag := tagFor(pidfile)
	return tag != ownTag() && tagOf(pid) == tag
}
