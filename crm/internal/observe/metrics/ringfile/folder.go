package ringfile

import (
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
)

// Folder has a node's own file, and copies of the last hour of a few other nodes.
type Folder string

const (
	copyPrefix = "copy-"
	// maxCopies has room for the two members that send theirs, and two that are lost.
	maxCopies = 4
)

// Own is the file of this node.
func (d Folder) Own() File { return File{path: filepath.Join(string(d), "own"), tiers: metrics.Tiers} }

// Copy is the file of another node.
func (d Folder) Copy(node string) File {
	return File{path: filepath.Join(string(d), copyPrefix+url.PathEscape(node)), tiers: metrics.Tiers[:1]}
}

// Add is [File.Add] for a file of the folder. It makes the folder, and room for a new copy.
func (d Folder) Add(f File, frame metrics.Frame) error {
	if _, err := os.Lstat(f.path); err != nil {
		if err := os.Mkdir(string(d), 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		if f.path != d.Own().path {
			if err := d.keepCopies(maxCopies - 1); err != nil {
				return err
			}
		}
	}
	return f.Add(frame)
}

// keepCopies removes all but those that were written last.
func (d Folder) keepCopies(most int) error {
	entries, err := os.ReadDir(string(d))
	var copies []fs.FileInfo
	for _, e := range entries {
		if info, err := e.Info(); err == nil && strings.HasPrefix(e.Name(), copyPrefix) {
			copies = append(copies, info)
		}
	}
	slices.SortFunc(copies, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for _, old := range copies[min(most, len(copies)):] {
		err = errors.Join(err, os.Remove(filepath.Join(string(d), old.Name())))
	}
	return err
}
