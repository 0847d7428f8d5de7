package filetree

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/atomicfile"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Limits bound the size of a tree.
type Limits struct {
	Files int // applies separately to subdirectories
	Bytes int64
}

// usage is the size of the part of a tree that has been read.
type usage struct {
	files, directories int
	bytes              int64
}

func (u *usage) add(name string, info fs.FileInfo, limit Limits) error {
	switch {
	case info.IsDir() && name == ".":
		return nil
	case info.IsDir():
		u.directories++
	case !info.Mode().IsRegular():
		return fmt.Errorf("%.80q is not a regular file or a directory", name)
	case info.Size() > limit.Bytes-u.bytes:
		return fmt.Errorf("the directory is larger than %s", bytesize.Text(limit.Bytes))
	default:
		u.files, u.bytes = u.files+1, u.bytes+info.Size()
	}
	if max(u.files, u.directories) > limit.Files {
		return fmt.Errorf("the directory has more than %d files or subdirectories", limit.Files)
	}
	return file.CheckName(name)
}

// Item is a file or a directory of a tree.
type Item struct {
	Name string // relative; "." is the root
	Info fs.FileInfo
}

// List returns the items of a tree, parents first. It reads no content, and stops when a limit is exceeded.
func List(root *os.Root, limit Limits) (items []Item, _ error) {
	var used usage
	for stack := []string{"."}; len(stack) > 0; {
		name := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		info, err := stat(root, name)
		if err != nil {
			return nil, err
		}
		if err := used.add(name, info, limit); err != nil {
			return nil, err
		}
		if items = append(items, Item{name, info}); info.IsDir() {
			names, err := children(root, name, 2*limit.Files+1)
			if err != nil {
				return nil, err
			}
			stack = append(stack, names...)
		}
	}
	return items, nil
}

func stat(root *os.Root, name string) (fs.FileInfo, error) {
	info, err := root.Lstat(name)
	if err == nil && info.Mode().Type() == fs.ModeSymlink {
		if info, err = root.Stat(name); err != nil || info.IsDir() {
			return nil, fmt.Errorf("the symbolic link %.60q is not a relative link to a file inside the directory", name)
		}
	}
	return info, err
}

// children stops reading when it has at least "enough" names.
func children(root *os.Root, name string, enough int) (names []string, _ error) {
	dir, err := root.OpenFile(name, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	for len(names) < enough {
		batch, err := dir.Readdirnames(enough)
		if err == io.EOF {
			break
		} else if err != nil {
			return nil, err
		}
		for _, child := range slices.DeleteFunc(batch, atomicfile.IsStaged) {
			names = append(names, filepath.Join(name, child))
		}
	}
	return names, nil
}

// copyTo copies as many bytes as the file had when it was listed.
func (i Item) copyTo(w io.Writer, root *os.Root) error {
	f, err := root.OpenFile(i.Name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err = io.CopyN(w, f, i.Info.Size()); err == io.EOF {
		return fmt.Errorf("%.80q was truncated while it was being read", i.Name)
	}
	return err
}

// Entries reads the source of a managed directory. It drops the write permission of group and others,
// which depends on the author's umask.
func Entries(dir string) (entries []file.Entry, _ error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	items, err := List(root, Limits{file.MaxEntries, file.MaxTotal})
	for _, item := range lists.Filter(items, func(i Item) bool { return !i.Info.IsDir() }) {
		var content bytes.Buffer
		if err := item.copyTo(&content, root); err != nil {
			return nil, err
		}
		entries = append(entries, file.Entry{Name: item.Name, Content: content.Bytes(), Mode: uint32(item.Info.Mode()&0o755 | 0o400)})
	}
	slices.SortFunc(entries, func(a, b file.Entry) int { return cmp.Compare(a.Name, b.Name) })
	return entries, err
}
