package atomicfile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Tree accesses the files below a directory by their relative names. It follows no link below that directory,
// and ".." does not lead above it.
type Tree struct {
	root  string
	swept map[string]bool // a sweep for each file would take quadratic time
}

// NewTree returns the tree at an absolute path, which need not exist.
func NewTree(root string) *Tree { return &Tree{root, map[string]bool{}} }

func (t *Tree) locate(name string) (path string, confined int) {
	name = filepath.Clean("/" + name)
	return filepath.Join(t.root, name), len(names(name))
}

// Open is [Open] inside the tree.
func (t *Tree) Open(name string) (*os.File, Access, error) { return open(t.locate(name)) }

// Stage is [Stage] inside the tree.
func (t *Tree) Stage(name string, r io.Reader, mode fs.FileMode, owner string) (*Staged, error) {
	path, confined := t.locate(name)
	return stage(path, confined, t.swept, r, mode, owner)
}

// Write is [Write] inside the tree.
func (t *Tree) Write(name string, r io.Reader, mode fs.FileMode, owner string) error {
	s, err := t.Stage(name, r, mode, owner)
	if err != nil {
		return err
	}
	return s.Commit()
}

// Absent reports whether an error means that no file has the name, although a directory may.
func Absent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ENOTDIR) || errors.Is(err, unix.EISDIR)
}

// Remove deletes a file, if it exists.
func (t *Tree) Remove(name string) error {
	path, confined := t.locate(name)
	if err := remove(path, confined, 0); !Absent(err) {
		return err
	}
	return nil
}

// RemoveEmpty deletes a subdirectory if it is empty.
func (t *Tree) RemoveEmpty(name string) {
	path, confined := t.locate(name)
	_ = remove(path, confined, unix.AT_REMOVEDIR) // it is still in use
}

// Mkdir creates a directory and its parents. An existing directory keeps its mode and owner.
func (t *Tree) Mkdir(name string, mode fs.FileMode, owner string) error {
	path, confined := t.locate(name)
	in, err := walk(path+"/.", false, confined+1)
	defer in.close()
	if err != nil || len(in.rest) == 1 {
		return failure(path, err)
	}
	access, err := Access{UID: -1, GID: -1}.With(mode, owner)
	if err == nil {
		err = in.makeMissing()
	}
	if err == nil {
		err = cmp.Or(unix.Fchown(in.fd, access.UID, access.GID), os.Chmod(in.procPath(), mode))
	}
	return failure(path, err)
}

// OpenRoot opens the tree's directory.
func (t *Tree) OpenRoot() (*os.Root, error) {
	in, err := walk(t.root+"/.", false, 0)
	if err != nil {
		return nil, failure(t.root, err)
	}
	defer in.close()
	if len(in.rest) > 1 {
		return nil, failure(t.root, unix.ENOENT)
	}
	return os.OpenRoot(in.procPath())
}

func (f *folder) procPath() string { return fmt.Sprintf("/proc/self/fd/%d", f.fd) }
