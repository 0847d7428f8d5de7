package atomicfile

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// maxLinks is the kernel's limit for the links in one path.
const maxLinks = 40

// folder is an open folder on the way to a file.
type folder struct {
	fd   int
	path string
	rest []string // the names below it: folders that are missing, and last the file
}

// walk opens the folders of a path one by one, as far as they exist. With last it also follows a link in the file's place.
//
// Invariant: it follows a link only if both the link and its folder belong to root or to this process's user. Anybody
// else could point it at a file that only root may read or write.
//
// The final "confined" names of the path must not be links at all.
func walk(path string, last bool, confined int) (_ *folder, err error) {
	if !filepath.IsAbs(path) || strings.HasSuffix(path, "/") {
		return nil, errors.New("a file path must begin with a slash and must not end with one")
	}
	f := &folder{fd: -1, rest: names(path)}
	defer func() {
		if err != nil {
			f.close()
		}
	}()
	if err := f.enter("/"); err != nil {
		return nil, err
	}
	for links := 0; len(f.rest) > 0; {
		var st unix.Stat_t
		switch err := unix.Fstatat(f.fd, f.rest[0], &st, unix.AT_SYMLINK_NOFOLLOW); {
		case errors.Is(err, unix.ENOENT):
			return f, nil
		case err != nil:
			return nil, err
		case st.Mode&unix.S_IFMT == unix.S_IFLNK && len(f.rest) <= confined:
			return nil, fmt.Errorf("%s is a symbolic link, which could lead out of the directory: remove the link", f.rest[0])
		case st.Mode&unix.S_IFMT == unix.S_IFLNK:
			if links++; links > maxLinks {
				return nil, unix.ELOOP
			}
			if err := f.follow(st.Uid, last); err != nil {
				return nil, err
			}
		case len(f.rest) == 1:
			return f, nil
		default:
			if err := f.enter(f.rest[0]); err != nil {
				return nil, err
			}
			f.rest = f.rest[1:]
		}
	}
	return nil, unix.EISDIR
}

func names(path string) []string {
	return strings.FieldsFunc(path, func(r rune) bool { return r == '/' })
}

// enter goes into a folder below this one, or to the root.
func (f *folder) enter(name string) error {
	fd, err := unix.Openat(f.fd, name, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	f.close()
	if f.fd = fd; name == "/" {
		f.path = ""
	}
	f.path = filepath.Join(f.path, name)
	return nil
}

// follow replaces the next name, which is a link of that user, by what it points to.
func (f *folder) follow(user uint32, last bool) error {
	link, buffer := filepath.Join(f.path, f.rest[0]), make([]byte, unix.PathMax)
	n, err := unix.Readlinkat(f.fd, f.rest[0], buffer)
	if err != nil {
		return err
	}
	var st unix.Stat_t
	if err := unix.Fstat(f.fd, &st); err != nil {
		return err
	}
	trusted := func(uid uint32) bool { return uid == 0 || int(uid) == os.Geteuid() }
	switch target := string(buffer[:n]); {
	case !trusted(user) || !trusted(st.Uid):
		return fmt.Errorf("%s is a symbolic link that a user other than root can change: specify the real path", link)
	case len(f.rest) == 1 && !last:
		return fmt.Errorf("the path is a symbolic link to %q: specify the link's target instead, or remove the link", target)
	default:
		if f.rest = append(names(target), f.rest[1:]...); filepath.IsAbs(target) {
			return f.enter("/")
		}
	}
	return nil
}

// makeMissing makes the folders down to the file's, and enters that.
func (f *folder) makeMissing() error {
	for ; len(f.rest) > 1; f.rest = f.rest[1:] {
		if err := unix.Mkdirat(f.fd, f.rest[0], 0o755); err != nil && !errors.Is(err, unix.EEXIST) {
			return err
		}
		if err := unix.Fsync(f.fd); err != nil {
			return err
		}
		if err := f.enter(f.rest[0]); err != nil {
			return err
		}
	}
	return nil
}

// regular describes the file, and fails if it is none.
func (f *folder) regular() (st unix.Statx_t, err error) {
	if len(f.rest) > 1 {
		return st, unix.ENOENT
	}
	switch err := unix.Statx(f.fd, f.rest[0], unix.AT_SYMLINK_NOFOLLOW, unix.STATX_BASIC_STATS, &st); {
	case err != nil:
		return st, err
	case st.Mode&unix.S_IFMT == unix.S_IFDIR:
		return st, unix.EISDIR
	case st.Mode&unix.S_IFMT != unix.S_IFREG:
		return st, errors.New("it is not a regular file")
	}
	return st, nil
}

func (f *folder) close() {
	if f != nil && f.fd >= 0 {
		_ = unix.Close(f.fd) // it was only read
		f.fd = -1
	}
}
