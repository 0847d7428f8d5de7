package filetree

import (
	"archive/tar"
	"fmt"
	"io"
	"os"
)

// Pack writes a tree as a tar archive.
func Pack(w io.Writer, root *os.Root, limit Limits) error {
	items, err := List(root, limit)
	if err != nil {
		return err
	}
	archive := tar.NewWriter(w)
	for _, item := range items {
		header, err := tar.FileInfoHeader(item.Info, "")
		if err != nil {
			return err
		}
		header.Name = item.Name
		if err = archive.WriteHeader(header); err == nil && !item.Info.IsDir() {
			err = item.copyTo(archive, root)
		}
		if err != nil {
			return err
		}
	}
	return archive.Close()
}

// Unpack validates each item of an archive and passes it to visit. It reads r to the end, where a transfer reports
// its errors.
func Unpack(r io.Reader, limit Limits, visit func(*tar.Header, io.Reader) error) error {
	var used usage
	for archive := tar.NewReader(r); ; {
		header, err := archive.Next()
		switch {
		case err == io.EOF:
			_, err = io.Copy(io.Discard, r)
			return err
		case err != nil:
			return err
		case header.Typeflag != tar.TypeReg && header.Typeflag != tar.TypeDir:
			return fmt.Errorf("%.80q is not a regular file or a directory", header.Name)
		}
		if err = used.add(header.Name, header.FileInfo(), limit); err == nil {
			err = visit(header, archive)
		}
		if err != nil {
			return err
		}
	}
}
