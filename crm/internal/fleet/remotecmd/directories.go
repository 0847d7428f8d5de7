package remotecmd

import (
	"archive/tar"
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/filetree"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
)

// packDirectory returns an archive in an unlinked temporary file.
func packDirectory(dir string) (*os.File, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	archive, err := os.CreateTemp("", "crm-cp-")
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(os.Remove(archive.Name()), filetree.Pack(archive, root, remoteexec.TreeLimits)); err != nil {
		archive.Close()
		return nil, err
	}
	return archive, nil
}

// unpackDirectory creates or replaces the directory at path only if the whole archive arrives.
func unpackDirectory(archive io.Reader, path string, replace bool) error {
	if _, err := os.Lstat(path); err == nil && !replace {
		return fmt.Errorf("%s exists: replace it with -F", path)
	}
	temporary, err := os.MkdirTemp(filepath.Dir(path), ".crm-get-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temporary)
	err = filetree.Unpack(archive, remoteexec.TreeLimits, func(h *tar.Header, content io.Reader) error {
		name := filepath.Join(temporary, h.Name)
		if h.Typeflag == tar.TypeDir {
			return os.MkdirAll(name, h.FileInfo().Mode().Perm()|0o700)
		}
		// The private top directory protects the files, so they can keep their permissions.
		f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, h.FileInfo().Mode().Perm())
		if err != nil {
			return err
		}
		_, err = io.Copy(f, content)
		return cmp.Or(err, f.Close())
	})
	if err == nil && replace {
		err = os.RemoveAll(path)
	}
	if err != nil {
		return err
	}
	return os.Rename(temporary, path)
}
