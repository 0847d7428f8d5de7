package replicated

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// WriteWithin is how long a monitor waits for a trial write.
const WriteWithin = 5 * time.Second

// Hindered is the flag of a replica that has a promotion score, but could not accept writes.
const Hindered = "hindered"

// ErrFull is the effect of a primary's full disk.
var ErrFull = errors.New("clients cannot write")

// Commits is [Instance.Stalled] for a primary, after a trial write to its disk. why is a cause that a failover would not
// remove, and local is one that it would. For a local cause the monitor fails, provided that a replica can take over.
// If there is no cause, trial runs the [Trial].
func (i Instance) Commits(ctx context.Context, why string, local error, trial func() string) error {
	if full := NoRoom(i.Data); full != "" && local == nil {
		why, local = "", fmt.Errorf("%s: %w", full, ErrFull)
	} else if why == "" && local == nil {
		why, local = tryDisk(ctx, i.Data)
	}
	if why == "" && local == nil {
		why = trial()
	}
	if why != "" || local == nil {
		return i.Stalled(ctx, why)
	}
	if i.hasSuccessor() {
		return local
	}
	return i.Stalled(ctx, local.Error())
}

func (i Instance) hasSuccessor() bool {
	return i.Cluster != nil && slices.ContainsFunc(i.Cluster.Nodes(), func(n Node) bool {
		return n.Name != i.Node && n.Online && i.Cluster.Attribute(n.Name, "master-"+i.Resource) != "" && !i.Flagged(n.Name, Hindered)
	})
}

// StopGrace is the time for a clean shutdown. On a full disk that may never end, and the failover waits for it.
func (i Instance) StopGrace(timeout time.Duration) time.Duration {
	if NoRoom(i.Data) != "" && i.hasSuccessor() {
		if primary, _ := i.Primary(); primary == i.Node {
			return min(timeout/2, 3*time.Second)
		}
	}
	return timeout * 3 / 4
}

// trials holds the channel of each directory's unfinished trial write, so that a hung disk blocks only one thread.
var trials sync.Map

// tryDisk writes a file that has no name. A slow disk is no reason for a failover, because the load would follow.
func tryDisk(ctx context.Context, dir string) (slow string, broken error) {
	trial, running := trials.LoadOrStore(dir, make(chan error, 1))
	done := trial.(chan error)
	if !running {
		go func() {
			f, err := os.OpenFile(dir, unix.O_TMPFILE|os.O_WRONLY|unix.O_DSYNC, 0o600)
			if err == nil {
				_, err = f.Write([]byte{0})
				f.Close()
			}
			trials.Delete(dir)
			done <- err
			close(done)
		}()
	}
	select {
	case err := <-done:
		if errors.Is(err, unix.EROFS) || errors.Is(err, unix.EIO) { // some file systems lack O_TMPFILE
			return "", fmt.Errorf("the server cannot write to its disk: %w", err)
		}
	case <-ctx.Done():
	case <-time.After(WriteWithin):
		return fmt.Sprintf("the disk of %s has not finished a write within %v", dir, WriteWithin), nil
	}
	return "", nil
}
