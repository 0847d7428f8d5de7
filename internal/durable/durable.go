// Package durable writes files atomically and durably. After a power cut during a write, the file has either
// its old or its new content. Once the write has returned, the new content survives a power cut. That takes a
// sync of the content, a rename, and a sync of the directory.
package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/google/renameio/v2"
)

// WriteFile is os.WriteFile, atomic and durable. An existing file keeps its permissions.
func WriteFile(path string, data []byte, mode fs.FileMode) error {
	return replace(path, Bytes(data), renameio.WithPermissions(mode), renameio.WithExistingPermissions())
}

// WriteVolatile replaces a file atomically without waiting for the disk. It suits files under /run, which a reboot
// removes. If the write fails, path is unchanged.
func WriteVolatile(path string, data []byte, mode fs.FileMode) error {
	if err := os.WriteFile(path+".new", data, mode); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// Replace puts a new file with exactly the given permissions at path. fill writes the content, and may change
// the owner. If fill fails, path is unchanged.
func Replace(path string, mode fs.FileMode, fill func(*os.File) error) error {
	return replace(path, fill, renameio.WithStaticPermissions(mode))
}

// Bytes returns a function for Replace that writes the parts in order.
func Bytes(parts ...[]byte) func(*os.File) error {
	return func(f *os.File) error {
		for _, part := range parts {
			if _, err := f.Write(part); err != nil {
				return err
			}
		}
		return nil
	}
}

func replace(path string, fill func(*os.File) error, options ...renameio.Option) error {
	f, err := renameio.NewPendingFile(path, append(options, renameio.WithTempDir(filepath.Dir(path)))...)
	if err != nil {
		return err
	}
	if err = fill(f.File); err == nil {
		err = f.CloseAtomicallyReplace()
	}
	if err != nil {
		return errors.Join(err, f.Cleanup())
	}
	return SyncName(path)
}

// SyncName makes the creation, renaming or removal of a file or link durable. Users can name a directory that
// they may not read, or on a file system that cannot sync directories. Nothing more can be done there.
func SyncName(path string) error {
	err := SyncDir(filepath.Dir(path))
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, syscall.EACCES) {
		return nil
	}
	return err
}

// SyncDir makes the names in a directory durable, or fails.
func SyncDir(dir string) error {
	f, err := os.OpenFile(dir, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
