package program

import (
	"hash/fnv"

	"golang.org/x/sys/unix"
)

// Mark is what all processes of a resource inherit, so that a stop finds them whichever of them has died.
//
// It is a variable of the environment. Many programs, such as nginx and PostgreSQL, overwrite that with a
// process title. So it is also a number, the tag, in the soft RLIMIT_LOCKS, which has limited nothing since
// Linux 2.4.25 (getrlimit(2)). Unlike a cgroup, that needs neither systemd nor root.
type Mark struct {
	Variable string // begins with MarkPrefix
	Value    string // a path that no other resource has
}

// MarkPrefix begins the name of a mark's variable.
const MarkPrefix = "HOLDFAST_"

// String is the entry of the environment.
func (m Mark) String() string { return m.Variable + "=" + m.Value }

// Tag is the mark as a number.
func (m Mark) Tag() uint64 {
	h := fnv.New64a()
	h.Write([]byte(m.Value))
	return h.Sum64()>>2 | 1<<62
}

// IsTag tells a tag from a limit that somebody has set.
func IsTag(limit uint64) bool { return limit>>62 == 1 }

// Attach tags a process that runs already. For another user's process that needs CAP_SYS_RESOURCE.
func (m Mark) Attach(pid int) error {
	return unix.Prlimit(pid, unix.RLIMIT_LOCKS, new(m.limit()), nil)
}

// Wear tags this process, and so the children that it starts, until restore is called.
func (m Mark) Wear() (restore func(), err error) {
	var before unix.Rlimit
	limit := m.limit()
	if err := unix.Prlimit(0, unix.RLIMIT_LOCKS, &limit, &before); err != nil {
		return nil, err
	}
	return func() { _ = unix.Setrlimit(unix.RLIMIT_LOCKS, &before) }, nil // the hard limit is not raised
}

func (m Mark) limit() unix.Rlimit { return unix.Rlimit{Cur: m.Tag(), Max: unix.RLIM_INFINITY} }
