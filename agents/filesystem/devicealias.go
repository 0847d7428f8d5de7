package filesystem

import (
	"context"
	"fmt"
	"slices"

	"golang.org/x/sys/unix"
)

// Two resources may have one device under two names: a link was changed after the
// configuration had been checked, or the check was overruled. On one machine the kernel
// mounts it twice; two machines destroy the file system.
//
// Invariant: a start that finds another resource's file system on its device refuses for all
// nodes ("not configured"). With "not installed" the cluster would try the next node, which can
// not see that the device is in use, and would mount it there.

// lockDevice keeps two starts of one device apart, so that the second sees the mount of the
// first. Subvolumes may be mounted side by side.
func (a *Agent) lockDevice(ctx context.Context, c config, s source) (unlock func(), err error) {
	if s.kind != block || s.dev == 0 || c.options.subvolume {
		return func() {}, nil
	}
	return a.lock(ctx, fmt.Sprintf("the device %d:%d", unix.Major(s.dev), unix.Minor(s.dev)))
}

// taken says that another file system of the cluster has the device on this node. It need
// not be mounted any more: a program may use it after a lazy unmount. A read-only mount is
// left to the checks of what this node has.
func (a *Agent) taken(c config, s source, t table) error {
	if s.kind != block || s.dev == 0 || !c.exclusive() {
		return nil
	}
	others := a.traces.others(c, s.dev)
	if len(others) == 0 || slices.ContainsFunc(t.of(s), readOnly) {
		return nil
	}
	if busy, err := s.held(); err == nil && !busy {
		return nil
	}
	first := others[0]
	return fmt.Errorf("device %s is already used for %s%s: two resources must not share a device", c.device, first.Directory, alias(first.Device, c.device, s.name))
}

// alias returns the name under which another user has a device, if that name differs.
func alias(theirs string, ours ...string) string {
	if slices.Contains(ours, theirs) {
		return ""
	}
	return ", as " + theirs
}
