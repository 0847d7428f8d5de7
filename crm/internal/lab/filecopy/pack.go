package filecopy

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// Pack writes a file or a directory tree to w. If path itself is a symbolic link, it is followed.
func Pack(w io.Writer, path string) error {
	top, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	archive := tar.NewWriter(w)
	err = filepath.Walk(top, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		h := &tar.Header{Mode: int64(info.Mode().Perm())}
		if h.Name, err = filepath.Rel(top, path); err != nil {
			return err
		}
		switch info.Mode().Type() {
		case 0:
			return packFile(archive, h, path)
		case fs.ModeDir:
			h.Typeflag = tar.TypeDir
		case fs.ModeSymlink:
			h.Typeflag = tar.TypeSymlink
			if h.Linkname, err = os.Readlink(path); err != nil {
				return err
			}
		default:
			return fmt.Errorf("%s is not a file, a directory or a symbolic link", path)
		}
		return archive.WriteHeader(h)
	})
	if err != nil {
		return err
	}
	return archive.Close()
}

// smallFile is the size up to which a file is read before its header is written.
// Files in /proc and /sys do not report their true size.
const smallFile = 1 << 20

func packFile(archive *tar.Writer, h *tar.Header, path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	content := io.Reader(f)
	if h.Size = info.Size(); h.Size <= smallFile {
		data, err := io.ReadAll(f)
		if err != nil {
			return err
		}
		content, h.Size = bytes.NewReader(data), int64(len(data))
	}
	if err := archive.WriteHeader(h); err != nil {
		return err
	}
	_, err = io.CopyN(archive, content, h.Size)
	return err
}
