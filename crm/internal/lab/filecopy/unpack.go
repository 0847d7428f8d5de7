package filecopy

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// Target says where a copy goes.
type Target struct {
	Path string
	Name string // of the copy, if Path is a directory
	Keep bool   // an existing file is an error instead of being replaced
}

// Unpack creates the files that [Pack] wrote to r.
func Unpack(r io.Reader, t Target) error {
	top := filepath.Clean(t.Path)
	if info, err := os.Stat(top); err == nil && info.IsDir() {
		top = filepath.Join(top, t.Name)
	} else if strings.HasSuffix(t.Path, "/") {
		return fmt.Errorf("%s is not a directory", t.Path)
	}
	// The stream can come from a guest, so no entry may lead outside the copy, directly or through a link.
	types := map[string]byte{}
	for archive := tar.NewReader(r); ; {
		h, err := archive.Next()
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		if !filepath.IsLocal(h.Name) || filepath.Clean(h.Name) != h.Name || types[h.Name] != 0 || h.Name != "." && types[filepath.Dir(h.Name)] != tar.TypeDir {
			return fmt.Errorf("the source sent the invalid name %q", h.Name)
		}
		types[h.Name] = h.Typeflag
		if err := create(filepath.Join(top, h.Name), h, archive, t.Keep); err != nil {
			return err
		}
	}
}

func create(path string, h *tar.Header, content io.Reader, keep bool) error {
	mode := fs.FileMode(h.Mode).Perm()
	switch h.Typeflag {
	case tar.TypeDir:
		return os.MkdirAll(path, mode)
	case tar.TypeSymlink:
		if !keep {
			if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
		return os.Symlink(h.Linkname, path)
	}
	return createFile(path, content, mode, keep)
}

func createFile(target string, in io.Reader, mode fs.FileMode, keep bool) error {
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
