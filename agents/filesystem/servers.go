package filesystem

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// The helper of a FUSE file system leaves a server running. That may still write to the device or to its remote end
// after the unmount, as when it empties its cache, and it may have children.
//
// Invariant: a stop succeeds, and a mount begins, only when nothing that an earlier helper has started is left.

// hasServers says whether the file system may have such processes. The rpc.statd that mount.nfs
// may start serves all mounts of the machine.
func (c config) hasServers() bool { return c.helper != "" && familyOf(c.fstype) != "nfs" }

func (c config) servers() proc.Family {
	if !c.hasServers() {
		return proc.Family{}
	}
	return proc.Family{Mark: program.Mark{Variable: "HOLDFAST_MOUNT", Value: c.device + " on " + c.directory}}
}

// wakeServers continues those that are stopped, since an unmount may wait for their answer.
func (c config) wakeServers() {
	if c.hasServers() {
		left, _ := c.servers().Members() // endServers reports the error
		proc.Signal(left, unix.SIGCONT)
	}
}

// serverGrace is long, since a server may have a large cache to write.
const serverGrace = time.Hour

// endServers is for a file system that is not mounted. Its servers have half of the time to end by themselves,
// and a quarter more after SIGTERM; each at most the grace.
func (c config) endServers(ctx context.Context, grace time.Duration) error {
	if !c.hasServers() {
		return nil
	}
	deadline, _ := ctx.Deadline()
	patient, cancel := context.WithTimeout(ctx, min(time.Until(deadline)/2, grace))
	defer cancel()
	err := c.servers().End(patient, 0, time.Until(deadline))
	if err != nil && c.kill {
		err = c.servers().End(ctx, unix.SIGTERM, min(time.Until(deadline)/2, grace))
	}
	if err != nil {
		return fmt.Errorf("%s is not mounted, but processes started by %s are still running: %w", c.directory, c.helper, err)
	}
	return nil
}

// serverDied says whether a FUSE mount has lost its server. While one may live it is not asked, since it might hang.
func (c config) serverDied(m *mountinfo.Info) bool {
	if !strings.HasPrefix(m.FSType, "fuse") {
		return false
	}
	left, err := c.servers().Members()
	return err == nil && len(left) == 0 && errors.Is(unix.Statfs(m.Mountpoint, new(unix.Statfs_t)), unix.ENOTCONN)
}
