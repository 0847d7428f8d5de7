package replicated

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// The primary can be lost while it is copied, and all replicas can need a copy at the same time. So
// a database stays in a folder inside its data folder until the copy that replaces it is complete.
//
// Invariant: while the note of [Empty] exists, OldFolder has the whole old database, or else movingFolder
// and the data folder have it between them. Without the note, both are leftovers.
const (
	OldFolder    = ".holdfast-old"
	movingFolder = ".holdfast-moving"
)

// Replace has fill make a database in a data folder. If that fails, the database that was there is
// put back. fill finds the folder empty but for the old database, and leaves no server running.
func Replace(data, sign string, o Owner, fill func() error) error {
	if err := PutBack(data); err != nil {
		return err
	}
	note := data + ".holdfast-copy"
	var err error
	if exists(filepath.Join(data, sign)) && !exists(note) {
		err = keep(data)
	} else {
		err = Empty(data, sign, o)
	}
	if err == nil {
		err = fill()
	}
	if err != nil {
		return errors.Join(err, PutBack(data))
	}
	if err := errors.Join(durable.SyncDir(data), os.Remove(note), durable.SyncDir(filepath.Dir(note))); err != nil {
		return err
	}
	return os.RemoveAll(filepath.Join(data, OldFolder))
}

// keep moves all of a data folder into OldFolder.
func keep(data string) error {
	moving := filepath.Join(data, movingFolder)
	if err := os.Mkdir(moving, 0o755); err != nil { // a server may list it
		return err
	}
	if err := errors.Join(durable.SyncDir(data), durable.WriteFile(data+".holdfast-copy", nil, 0o600)); err != nil {
		return err
	}
	if err := MoveEntries(data, moving); err != nil {
		return err
	}
	return errors.Join(os.Rename(moving, filepath.Join(data, OldFolder)), durable.SyncDir(data))
}

// PutBack undoes a [Replace] that broke off, as by a loss of power. No server may run on the folder.
func PutBack(data string) error {
	note, old, moving := data+".holdfast-copy", filepath.Join(data, OldFolder), filepath.Join(data, movingFolder)
	if !exists(old) && !exists(moving) {
		return nil
	}
	if !exists(note) {
		return errors.Join(os.RemoveAll(old), RemoveIfThere(moving))
	}
	if exists(old) {
		entries, err := os.ReadDir(data)
		for _, e := range entries {
			if e.Name() != OldFolder {
				err = errors.Join(err, os.RemoveAll(filepath.Join(data, e.Name())))
			}
		}
		if err != nil {
			return err
		}
		if err := os.Rename(old, moving); err != nil {
			return err
		}
	}
	if err := MoveEntries(moving, data); err != nil {
		return err
	}
	return errors.Join(os.Remove(note), os.Remove(moving))
}

// MoveEntries moves what is in one folder into another, which may be one of its entries.
func MoveEntries(from, into string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if path := filepath.Join(from, e.Name()); path != into {
			if err := moveEntry(path, filepath.Join(into, e.Name())); err != nil {
				return err
			}
		}
	}
	return errors.Join(durable.SyncDir(into), durable.SyncDir(from))
}

// moveEntry renames a file or folder. An overlay, as in a container, does not rename the folders of its lower
// layer: those go entry by entry. If that broke off, the folder is in both places, and its parts are joined.
func moveEntry(from, to string) error {
	err := os.Rename(from, to)
	var st unix.Stat_t
	if !errors.Is(err, unix.EXDEV) && !errors.Is(err, fs.ErrExist) || unix.Lstat(from, &st) != nil || st.Mode&unix.S_IFMT != unix.S_IFDIR {
		return err
	}
	if err := os.Mkdir(to, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if err := errors.Join(os.Chown(to, int(st.Uid), int(st.Gid)), unix.Chmod(to, st.Mode&0o7777)); err != nil {
		return err
	}
	if err := MoveEntries(from, to); err != nil {
		return err
	}
	return os.Remove(from)
}

// NoRoomForTwo says why a copy may not fit beside the database that it replaces, or "". logs are
// patterns for the entries that do not come with a copy.
func NoRoomForTwo(data string, logs ...string) string {
	var st unix.Statfs_t
	entries, err := os.ReadDir(data)
	if err != nil || unix.Statfs(data, &st) != nil || st.Blocks == 0 {
		return ""
	}
	paths := lists.Map(entries, func(e os.DirEntry) string { return filepath.Join(data, e.Name()) })
	need := uint64(sizeOf(slices.DeleteFunc(paths, func(path string) bool { return Named(path, logs...) }))) + leastRoom
	if left := st.Bavail * uint64(st.Bsize); left < need {
		return fmt.Sprintf("a copy needs about %d MB in addition to the old data in %s, but only %d MB are free", need>>20, data, left>>20)
	}
	return ""
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
