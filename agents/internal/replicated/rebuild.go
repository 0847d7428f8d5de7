package replicated

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// rebuildWithin is how long a rebuild waits for a primary. After that the request lapses, because this node's data may
// be needed for a failover.
const rebuildWithin = 10 * time.Second

// RebuildIfAsked sets all data aside if an operator has run 'crm db rebuild'. The caller then copies the primary's data
// into the empty directory as usual. A start calls it while the server is stopped.
//
// answers reports whether the primary runs on another node or at another site, and answers now. links are symbolic
// links in the data directory whose targets a copy would also need to be empty.
func (i Instance) RebuildIfAsked(ctx context.Context, j *Job, answers func() bool, links ...string) error {
	asked := i.Cluster.Attribute(i.Node, i.Name+datagate.RebuildSuffix) != ""
	rebuild := exists(i.movingNote()) || exists(i.restoringNote()) // no server may start on a part of the files
	for began := time.Now(); asked && !rebuild; {
		if rebuild = answers(); rebuild {
			break
		}
		if primary, _ := i.Primary(); primary == i.Node || time.Since(began) > rebuildWithin {
			i.Log.Warn("the rebuild was cancelled, because no primary answers on another node")
			break
		}
		j.Now(true, "the rebuild is waiting for a primary")
		if err := sleep.For(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
	if rebuild {
		j.Now(true, "the data is being set aside for a rebuild")
		if err := i.keepAll(ctx, "the data from before a rebuild", links); err != nil {
			return err
		}
	}
	if asked { // a request that has arrived since is for the next start
		if err := i.report(ctx, datagate.RebuildSuffix, nil); err != nil {
			return err
		}
	}
	// An earlier comparison may describe other data. The agent compares again before it overwrites anything.
	return i.Gate(ctx, datagate.Comparison{})
}

// movingNote exists while some files of the data directory have been set aside, and others have not.
func (i Instance) movingNote() string { return filepath.Clean(i.Data) + ".holdfast-discarding" }

// keepAll empties the data directory by [Instance.Keep]. The directory itself stays, because it may be a mount point.
func (i Instance) keepAll(ctx context.Context, content string, links []string) error {
	if exists(i.Data) && !emptyFolder(i.Data) {
		if err := os.MkdirAll(i.keptRoot(), 0o700); err != nil {
			return err
		}
		var size int64
		for _, dir := range append([]string{i.Data}, links...) {
			if !sameMount(dir, i.keptRoot()) {
				size += sizeOf([]string{dir + "/"})
			}
		}
		if err := i.Keep(ctx, size, func(dir string) error { return i.moveAll(ctx, dir, links) }, func(k *datagate.Kept) {
			k.Content, k.Read = content, "to read it, start a server on a copy of its subdirectory data"
		}); err != nil {
			return err
		}
	}
	// The notes of an interrupted copy, rewind or restore described the data that is now gone.
	data := filepath.Clean(i.Data)
	return errors.Join(removeNote(data+".holdfast-copy"), removeNote(data+".holdfast-rewind"), removeNote(i.restoringNote()), removeNote(i.movingNote()))
}

func (i Instance) moveAll(ctx context.Context, dir string, links []string) error {
	if err := durable.WriteFile(i.movingNote(), nil, 0o600); err != nil {
		return err
	}
	for _, link := range links {
		// A server that is started on the kept data must not use the directories of the new copy.
		into := filepath.Join(dir, "linked-"+filepath.Base(link))
		if err := moveContents(ctx, link, into); err != nil {
			return err
		}
		if err := os.Remove(link); err != nil {
			return err
		}
		if err := os.Symlink(into, link); err != nil {
			return err
		}
	}
	return moveContents(ctx, i.Data, filepath.Join(dir, "data"))
}

// moveContents moves the entries of a directory into a new one. On another file system, a copy is durable before its
// original is removed.
func moveContents(ctx context.Context, from, into string) error {
	entries, err := os.ReadDir(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := errors.Join(err, os.Mkdir(into, 0o700), durable.SyncName(into)); err != nil {
		return err
	}
	for _, e := range entries {
		old, moved := filepath.Join(from, e.Name()), filepath.Join(into, e.Name())
		err := os.Rename(old, moved)
		if errors.Is(err, unix.EXDEV) {
			if err = errors.Join(Copy(ctx, old, moved), durable.SyncDir(into)); err == nil {
				err = os.RemoveAll(old)
			}
		}
		if err != nil {
			return err
		}
	}
	return errors.Join(durable.SyncDir(into), durable.SyncDir(from))
}

// sameMount reports whether a file can be renamed from one directory to the other.
func sameMount(a, b string) bool {
	var x, y unix.Statx_t
	return unix.Statx(unix.AT_FDCWD, a, 0, unix.STATX_MNT_ID, &x) == nil && unix.Statx(unix.AT_FDCWD, b, 0, unix.STATX_MNT_ID, &y) == nil &&
		x.Dev_major == y.Dev_major && x.Dev_minor == y.Dev_minor && x.Mnt_id == y.Mnt_id
}

func removeNote(path string) error {
	if !exists(path) {
		return nil
	}
	return errors.Join(os.Remove(path), durable.SyncName(path))
}

// Copy copies a file or a directory with its owners and times, and returns when the contents are on the disk. It copies
// symbolic links instead of following them, because they may belong to the server's user.
func Copy(ctx context.Context, from, to string) error {
	if out, err := exec.CommandContext(ctx, "cp", "-aT", "--remove-destination", "--", from, to).CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, strings.TrimSpace(string(out)))
	}
	return syncTree(to)
}
