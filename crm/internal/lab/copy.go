package lab

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// Home is where relative paths on a host begin.
const Home = "/root"

// Spot is a path on a host, or on this machine.
type Spot struct {
	Init int // the host's process 1; 0: this machine
	Path string
	Keep bool // as a target: files that exist are not replaced
}

// at calls f where the spot is, with its path.
func (s Spot) at(f func(path string) error) error {
	if s.Init == 0 {
		return f(s.Path)
	}
	p := s.Path
	if !path.IsAbs(p) {
		p = Home + "/" + p // keeps a slash at the end
	}
	return hosts.Inside(s.Init, func() error { return f(p) })
}

// Copy copies a file or a folder, as cp -r does: into the target if that is a folder,
// or else under its name. It returns the path of the copy.
func Copy(from, to Spot) (string, error) {
	var source *os.Root
	var name string
	err := from.at(func(p string) error {
		p, err := filepath.EvalSymlinks(p) // of the thing itself; inside of a folder links stay links
		if err != nil {
			return err
		}
		if p, err = filepath.Abs(p); err != nil {
			return err
		}
		name = filepath.Base(p)
		source, err = os.OpenRoot(filepath.Dir(p))
		return err
	})
	if err != nil {
		return "", err
	}
	defer source.Close()
	var target string
	err = to.at(func(p string) error {
		target = filepath.Clean(p)
		info, err := os.Stat(target)
		if err == nil && info.IsDir() {
			target = filepath.Join(target, filepath.Base(from.Path))
		} else if strings.HasSuffix(p, "/") {
			return fmt.Errorf("%s is no folder", p)
		}
		return copyTree(source, name, target, to.Keep)
	})
	return target, err
}

// Write writes a file on a host.
func Write(init int, path string, data []byte) error {
	return hosts.Inside(init, func() error { return os.WriteFile(path, data, 0o600) })
}

// copyTree copies what a name in a folder stands for. With keep, it ends at the first file that
// exists.
func copyTree(source *os.Root, name, target string, keep bool) error {
	return fs.WalkDir(source.FS(), name, func(p string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		there := filepath.Join(target, strings.TrimPrefix(p, name))
		switch mode := info.Mode(); {
		case mode.IsDir():
			return os.MkdirAll(there, mode.Perm())
		case mode.IsRegular():
			return copyFile(source, p, there, mode.Perm(), keep)
		case mode&fs.ModeSymlink != 0:
			link, err := source.Readlink(p)
			if err != nil {
				return err
			}
			if keep {
				return os.Symlink(link, there)
			}
			if err := os.Remove(there); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			return os.Symlink(link, there)
		}
		return fmt.Errorf("%s is no file, folder or symbolic link", p)
	})
}

func copyFile(source *os.Root, name, target string, mode fs.FileMode, keep bool) error {
	in, err := source.Open(name)
	if err != nil {
		return err
	}
	defer in.Close()
	replace := os.O_TRUNC
	if keep {
		replace = os.O_EXCL
	}
	out, err := os.OpenFile(target, os.O_CREATE|os.O_WRONLY|replace, mode)
	if errors.Is(err, unix.ETXTBSY) {
		return replaceProgram(target, in, mode)
	} else if err != nil {
		return err
	}
	return fill(out, in, mode)
}

// replaceProgram replaces a program that runs. It may be started again at any moment, so the copy gets its name only when it is whole.
func replaceProgram(target string, in io.Reader, mode fs.FileMode) error {
	out, err := os.CreateTemp(filepath.Dir(target), ".copy-")
	if err != nil {
		return err
	}
	defer os.Remove(out.Name())
	if err := fill(out, in, mode); err != nil {
		return err
	}
	return os.Rename(out.Name(), target)
}

// fill writes a file and closes it.
func fill(out *os.File, in io.Reader, mode fs.FileMode) (err error) {
	defer func() { err = errors.Join(err, out.Close()) }()
	if err := out.Chmod(mode); err != nil { // whatever the umask is, and what was there
		return err
	}
	_, err = io.Copy(out, in)
	return err
}
