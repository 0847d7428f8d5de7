package replicated

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// mostMoved limits what is moved out of a data folder that is a mount point. It lands on the parent disk, which the node
// needs.
const mostMoved = 64 << 20

// SetAside moves foreign files out of a data folder, before [Empty]. own reports whether a path belongs to the database.
// The result says where the files went, or is "" if there were none.
func SetAside(ctx context.Context, data, sign string, own func(path string) bool) (string, error) {
	if why := Occupied(data, sign); why != "" {
		return "", errors.New(why)
	}
	entries, err := os.ReadDir(data)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	var foreign []string
	for _, e := range entries {
		if path := filepath.Join(data, e.Name()); e.Name() != MemberFile && !own(path) && !emptyFolder(path) {
			foreign = append(foreign, path)
		}
	}
	if foreign == nil {
		return "", nil
	}
	aside, err := os.MkdirTemp(filepath.Dir(data), filepath.Base(data)+".kept.")
	if err != nil {
		return "", err
	}
	for _, path := range foreign {
		if err := move(ctx, path, aside, sizeOf(foreign) <= mostMoved); err != nil {
			_ = os.Remove(aside) // only if it is empty
			return "", fmt.Errorf("cannot copy the data: %s is not a database file and cannot be moved to %s.kept.* (%w); move it away, then run crm resource cleanup", path, data, err)
		}
	}
	return fmt.Sprintf("files that do not belong to the database, such as %s, were moved to %s", filepath.Base(foreign[0]), aside), nil
}

// move puts a file or folder into another folder; one on another disk only if small says so.
func move(ctx context.Context, path, into string, small bool) error {
	err := os.Rename(path, filepath.Join(into, filepath.Base(path)))
	if !errors.Is(err, syscall.EXDEV) {
		return err
	}
	if !small {
		return fmt.Errorf("more than %d MB would have to be moved to another disk", mostMoved>>20)
	}
	if out, err := exec.CommandContext(ctx, "mv", "--", path, into).CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, strings.TrimSpace(string(out)))
	}
	return nil
}

func emptyFolder(path string) bool {
	entries, err := os.ReadDir(path)
	return err == nil && len(entries) == 0
}

// sizeOf adds up the files at and below some paths, as far as they can be read.
func sizeOf(paths []string) (size int64) {
	for _, path := range paths {
		_ = filepath.Walk(path, func(_ string, info fs.FileInfo, err error) error {
			if err == nil {
				size += info.Size()
			}
			return nil
		})
	}
	return size
}

// Named says whether the last element of a path matches one of the shell patterns.
func Named(path string, patterns ...string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		ok, _ := filepath.Match(pattern, filepath.Base(path)) // the patterns are constants
		return ok
	})
}
