package delivery

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

const previewPattern = "preview-*"

// stage verifies that the directory is writable and has room for the changes. For checks it also builds the preview.
func (d *directory) stage(forChecks bool) error {
	contents := lists.Map(d.writes, func(name string) io.Reader { return bytes.NewReader(d.members[name].content) })
	probe, err := d.tree.Stage(".holdfast-probe", io.MultiReader(contents...), 0o600, "")
	if err != nil {
		return errors.Unwrap(err) // without the name of the probe
	}
	if probe.Discard(); !forChecks {
		return nil
	}
	parent := filepath.Join(d.block.StateDir, recordsFolder)
	if err := os.MkdirAll(parent, 0o700); err != nil {
		return err
	}
	if d.preview, err = os.MkdirTemp(parent, previewPattern); err != nil {
		return err
	}
	for name := range d.want {
		m, path := d.members[name], filepath.Join(d.preview, name)
		access, err := atomicfile.Access{UID: -1, GID: -1}.With(atomicfile.Mode(m.Mode), m.Owner)
		if err := cmp.Or(err, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, m.content, 0o600), os.Chown(path, access.UID, access.GID), os.Chmod(path, access.Mode)); err != nil {
			return err
		}
	}
	for _, g := range d.grafts() {
		if err := os.MkdirAll(filepath.Dir(g.target), 0o755); err != nil {
			return err
		}
	}
	return os.Chmod(d.preview, 0o755)
}

func (d *directory) grafts() []graft {
	return lists.Map(d.unmanaged, func(name string) graft {
		return graft{filepath.Join(d.block.Path, name), filepath.Join(d.preview, name)}
	})
}

// commit deletes first, because a file may take the name of a subdirectory. The journal undoes an interrupted commit.
func (d *directory) commit() error {
	if err := cmp.Or(d.tree.Mkdir(".", 0o755, ""), removeFiles(d.tree, d.deletions, d.writes)); err != nil {
		return err
	}
	for _, name := range d.writes {
		m := d.members[name]
		if err := d.tree.Write(name, bytes.NewReader(m.content), atomicfile.Mode(m.Mode), m.Owner); err != nil {
			return err
		}
	}
	return nil
}

// removeFiles also removes the subdirectories that become empty, unless the files in next need them.
func removeFiles(tree *atomicfile.Tree, names, next []string) error {
	for _, name := range names {
		if err := tree.Remove(name); err != nil {
			return err
		}
	}
	needed := parents(next)
	for _, dir := range slices.Backward(mapkeys.Sorted(parents(names))) {
		if !needed[dir] {
			tree.RemoveEmpty(dir)
		}
	}
	return nil
}

// directoryBackup describes how to undo a commit.
type directoryBackup struct {
	Installed   manifest                     `json:"installed"`
	Added       []string                     `json:"added"`
	Saved       []string                     `json:"saved"`
	Directories map[string]atomicfile.Access `json:"directories"` // those that the commit may remove
}

func (h *host) backupDirectory(d *directory) error {
	changed, to := slices.Concat(d.writes, d.deletions), h.backupPath(d.block.Path)
	for _, name := range d.foreign(changed) {
		if err := d.members[name].SetAside(); err != nil {
			return err
		}
	}
	index := directoryBackup{Installed: d.installed, Directories: map[string]atomicfile.Access{}}
	index.Added = lists.Filter(changed, func(name string) bool { return d.have[name] == "" })
	index.Saved = lists.Filter(changed, func(name string) bool { return d.have[name] != "" })
	for dir := range parents(d.deletions) {
		if st := new(unix.Stat_t); unix.Stat(filepath.Join(d.block.Path, dir), st) == nil {
			index.Directories[dir] = atomicfile.Access{Mode: atomicfile.Mode(st.Mode), UID: int(st.Uid), GID: int(st.Gid)}
		}
	}
	if err := copyFiles(d.tree, atomicfile.NewTree(to+"/files"), index.Saved); err != nil {
		return err
	}
	return h.saveJSON(to+"/index", index)
}

// restoreDirectory can be repeated after a crash, and does not need the block.
func (h *host) restoreDirectory(path string) error {
	var index directoryBackup
	from, tree := h.backupPath(path), atomicfile.NewTree(path)
	text, err := os.ReadFile(from + "/index")
	if err := cmp.Or(err, json.Unmarshal(text, &index)); err != nil {
		return err
	}
	if err := removeFiles(tree, index.Added, index.Saved); err != nil {
		return err
	}
	for _, dir := range mapkeys.Sorted(index.Directories) {
		if err := tree.Mkdir(dir, index.Directories[dir].Mode, index.Directories[dir].Owner()); err != nil {
			return err
		}
	}
	if err := copyFiles(atomicfile.NewTree(from+"/files"), tree, index.Saved); err != nil {
		return err
	}
	return h.saveJSON(h.manifestPath(path), index.Installed)
}

func copyFiles(from, to *atomicfile.Tree, names []string) error {
	for _, name := range names {
		content, access, err := readAll(from, name)
		if err != nil {
			return err
		}
		if old, is, err := readAll(to, name); err == nil && is == access && bytes.Equal(old, content) {
			continue // the commit may have failed because this file cannot be replaced
		}
		if err := to.Write(name, bytes.NewReader(content), access.Mode, access.Owner()); err != nil {
			return err
		}
	}
	return nil
}

func readAll(tree *atomicfile.Tree, name string) ([]byte, atomicfile.Access, error) {
	f, access, err := tree.Open(name)
	if err != nil {
		return nil, access, err
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, maxPurged+1))
	if len(content) > maxPurged {
		err = fmt.Errorf("%.80q is too large to back up: move it away", name)
	}
	return content, access, err
}
