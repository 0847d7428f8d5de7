package filesystem

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"time"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
)

// slowDisk is how long a monitor waits for the disk before it reports the file system as degraded.
const slowDisk = 5 * time.Second

// storageChecks finds dead storage under mounted file systems. A file system that the kernel has shut down fails
// immediately. A disk that hangs or returns errors may only be changing paths, so it fails when that has lasted
// for the monitor's timeout, and is degraded until then.
type storageChecks struct {
	mu   sync.Mutex
	last map[string]*storageCheck // by directory
}

// storageCheck is one access to a disk and its file system. It can outlast the monitor that started it.
type storageCheck struct {
	since time.Time // the start of the first check after the last successful one
	done  chan struct{}

	unreadable, shutDown error // valid after done is closed
}

// check is the result for a monitor. access may block forever.
func (s *storageChecks) check(ctx context.Context, c config, access func() (unreadable, shutDown error)) agents.Result {
	limit := 2 * slowDisk
	if deadline, ok := ctx.Deadline(); ok {
		limit = time.Until(deadline)
	}
	check, problem := s.start(c.directory, access), c.device+" does not respond"
	select {
	case <-check.done:
		if check.shutDown != nil {
			return outcome.Of(agents.ErrGeneric, "the kernel has shut down the file system on %s (%v): see the kernel log", c.directory, check.shutDown)
		} else if check.unreadable == nil {
			return outcome.OK()
		}
		problem = check.unreadable.Error()
	case <-time.After(min(slowDisk, limit/2)):
	case <-ctx.Done():
	}
	if lasted := time.Since(check.since); lasted >= limit {
		return outcome.Of(agents.ErrGeneric, "%s (for %v)", problem, lasted.Round(time.Second))
	}
	return outcome.Of(agents.Degraded, "%s", problem)
}

// start returns the check that is in progress, or a new one. A disk that hangs thus blocks only one thread.
func (s *storageChecks) start(dir string, access func() (unreadable, shutDown error)) *storageCheck {
	s.mu.Lock()
	defer s.mu.Unlock()
	next := &storageCheck{since: time.Now(), done: make(chan struct{})}
	if last := s.last[dir]; last != nil {
		select {
		case <-last.done:
		default:
			return last
		}
		if last.unreadable != nil {
			next.since = last.since
		}
	}
	if s.last == nil {
		s.last = map[string]*storageCheck{}
	}
	s.last[dir] = next
	go func() {
		defer close(next.done)
		next.unreadable, next.shutDown = access()
	}()
	return next
}

func (s *storageChecks) forget(dir string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.last, dir)
}

// readDisk reads one sector. A device node that was removed or may not be opened says nothing about the disk.
func readDisk(s source) error {
	if s.err != nil {
		return nil
	}
	if err := readBack(s, ""); !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
		return err
	}
	return nil
}

// shutDown returns the error of a file system that the kernel has given up. The mount table can still show it as
// writable. The check changes nothing and needs no free space.
func shutDown(m *mountinfo.Info) error {
	var err error
	switch {
	case m.FSType == "xfs":
		err = unix.Stat(m.Mountpoint, new(unix.Stat_t))
	case (m.FSType == "ext4" || m.FSType == "ext3") && !readOnly(m):
		err = beginWrite(m)
	}
	if errors.Is(err, unix.EIO) || errors.Is(err, unix.EROFS) {
		return fmt.Errorf("%s: %w", m.FSType, err)
	}
	return nil
}

// beginWrite changes nothing, but waits while the file system is frozen. ext4 also starts a journal transaction
// before it finds that the attribute does not exist.
func beginWrite(m *mountinfo.Info) error {
	return unix.Removexattr(m.Mountpoint, "trusted.holdfast-never-set")
}
