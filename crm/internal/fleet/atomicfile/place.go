package atomicfile

import (
	"cmp"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// A staged file is hidden and ends like an editor's backup, so that programs which read a whole folder skip it.
const (
	stagedPrefix = ".holdfast-"
	stagedSuffix = "~"
	abandoned    = time.Hour // after which a crash must have left it
)

// IsStaged reports whether a name is that of a staged file.
func IsStaged(name string) bool {
	return strings.HasPrefix(name, stagedPrefix) && strings.HasSuffix(name, stagedSuffix)
}

// Staged is a file that is on disk, and not yet in its place.
type Staged struct {
	path     string
	confined int     // see walk
	folder   *folder // the nearest one that exists
	name     string  // in that folder; "" once it is gone
}

// Stage writes a file beside an absolute path. With the mode 0 or the owner "" it gets those of the file that it
// replaces, or else 0644 and this process's. An owner is USER, USER:GROUP or :GROUP. Nothing is left if it fails.
func Stage(path string, r io.Reader, mode fs.FileMode, owner string) (*Staged, error) {
	return stage(path, 0, map[string]bool{}, r, mode, owner)
}

func stage(path string, confined int, swept map[string]bool, r io.Reader, mode fs.FileMode, owner string) (_ *Staged, err error) {
	s := &Staged{path: path, confined: confined}
	defer func() {
		if err != nil {
			s.Discard()
			err = failure(path, err)
		}
	}()
	if s.folder, err = walk(path, false, confined); err != nil {
		return nil, err
	}
	like, err := s.folder.replaced()
	if err != nil {
		return nil, err
	}
	if like, err = like.With(mode, owner); err != nil {
		return nil, err
	}
	if !swept[s.folder.path] {
		swept[s.folder.path] = true
		s.folder.sweep()
	}
	name := stagedPrefix + rand.Text()[:12] + stagedSuffix
	fd, err := unix.Openat(s.folder.fd, name, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return nil, err
	}
	s.name = name
	f := os.NewFile(uintptr(fd), path)
	return s, cmp.Or(s.fill(f, r, like), f.Close())
}

// fill sets the owner before the mode, because a new owner clears the set-user-ID bit.
func (s *Staged) fill(f *os.File, r io.Reader, like Access) error {
	if _, err := io.Copy(f, r); err != nil {
		return err
	}
	if err := f.Chown(like.UID, like.GID); err != nil {
		return err
	}
	if err := s.copyAttributes(int(f.Fd())); err != nil {
		return err
	}
	return cmp.Or(f.Chmod(like.Mode), f.Sync())
}

// Path is where the staged file lies, for a program that checks it.
func (s *Staged) Path() string { return filepath.Join(s.folder.path, s.name) }

// Commit makes the folders that are missing, and renames the file. It is durable when Commit returns.
func (s *Staged) Commit() error {
	defer s.Discard()
	to, err := walk(s.path, false, s.confined)
	if err != nil {
		return failure(s.path, err)
	}
	defer to.close()
	if err := to.makeMissing(); err != nil {
		return failure(s.path, err)
	}
	if err := unix.Renameat(s.folder.fd, s.name, to.fd, to.rest[0]); err != nil {
		return failure(s.path, err)
	}
	s.name = ""
	return failure(s.path, unix.Fsync(to.fd))
}

// Discard removes the staged file. It does nothing after Commit.
func (s *Staged) Discard() {
	if s.name != "" {
		_ = unix.Unlinkat(s.folder.fd, s.name, 0) // a later sweep gets it
		s.name = ""
	}
	s.folder.close()
}

// Write is Stage and Commit.
func Write(path string, r io.Reader, mode fs.FileMode, owner string) error {
	s, err := Stage(path, r, mode, owner)
	if err != nil {
		return err
	}
	return s.Commit()
}

// Open opens a regular file for reading.
func Open(path string) (*os.File, Access, error) { return open(path, 0) }

func open(path string, confined int) (*os.File, Access, error) {
	in, err := walk(path, true, confined)
	if err != nil {
		return nil, Access{}, failure(path, err)
	}
	defer in.close()
	if len(in.rest) > 1 {
		return nil, Access{}, failure(path, unix.ENOENT)
	}
	st, err := in.regular()
	if err != nil {
		return nil, Access{}, failure(path, err)
	}
	fd, err := unix.Openat(in.fd, in.rest[0], unix.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, Access{}, failure(path, err)
	}
	return os.NewFile(uintptr(fd), path), accessOf(st), nil
}

// replaced is the access of the file in the place. It fails if a rename over that would.
func (f *folder) replaced() (Access, error) {
	st, err := f.regular()
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return Access{Mode: 0o644, UID: os.Geteuid(), GID: os.Getegid()}, nil
	case err != nil:
		return Access{}, err
	case st.Attributes&(unix.STATX_ATTR_IMMUTABLE|unix.STATX_ATTR_APPEND) != 0:
		return Access{}, errors.New("it is immutable or append-only: see lsattr")
	case st.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0:
		return Access{}, errors.New("it is a mount point")
	}
	return accessOf(st), nil
}

// sweep removes staged files that a crash has left.
func (f *folder) sweep() {
	fd, err := unix.Openat(f.fd, ".", unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return
	}
	dir := os.NewFile(uintptr(fd), f.path)
	defer dir.Close()
	names, _ := dir.Readdirnames(10000) // a huge folder must not make each write slow
	for _, name := range names {
		var st unix.Stat_t
		if IsStaged(name) &&
			unix.Fstatat(f.fd, name, &st, unix.AT_SYMLINK_NOFOLLOW) == nil && time.Since(time.Unix(st.Mtim.Unix())) > abandoned {
			_ = unix.Unlinkat(f.fd, name, 0) // the next sweep tries again
		}
	}
}

// failure names the path once.
func failure(path string, err error) error {
	if err == nil {
		return nil
	}
	if own, ok := err.(*fs.PathError); ok && own.Path == path {
		err = own.Err
	}
	return &Error{path, err}
}

// Error is why a file cannot be written or read.
type Error struct {
	Path string
	Err  error
}

func (e *Error) Error() string { return e.Path + ": " + e.Err.Error() }
func (e *Error) Unwrap() error { return e.Err }

// Remove deletes a file durably. A missing file is not an error.
func Remove(path string) error { return remove(path, 0, 0) }

func remove(path string, confined, flags int) error {
	in, err := walk(path, false, confined)
	if err != nil {
		return failure(path, err)
	}
	defer in.close()
	if len(in.rest) > 1 {
		return nil
	}
	if err := unix.Unlinkat(in.fd, in.rest[0], flags); err != nil && !errors.Is(err, unix.ENOENT) {
		return failure(path, err)
	}
	return failure(path, unix.Fsync(in.fd))
}
