package delivery

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/atomicfile"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/filetree"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// manifest has the checksums of a directory's files, by name.
type manifest map[string]string

func (m manifest) sum() string {
	text, _ := json.Marshal(m) // it has only strings, and the keys are sorted
	return fmt.Sprintf("%x", sha256.Sum256(text))
}

func (n Node) manifestPath(path string) string { return n.recordPath(path) + ".manifest" }

// directory is a managed directory on the real machine. The method sums fills in its fields.
//
// Invariant: without Purge, only files in the installed manifest are deleted. A file that differs from that manifest
// is copied before it is replaced or deleted.
type directory struct {
	block *disk
	tree  *atomicfile.Tree

	scanned               bool
	members               map[string]*disk // the wanted files and the candidates for deletion
	installed, want, have manifest
	writes, deletions     []string
	unmanaged             []string // entries that stay; the contents of such subdirectories are not listed
	preview               string   // a temporary copy of the wanted files, for checks
}

func (d *directory) sums() (want, have string, err error) {
	if file.Within(d.block.StateDir, d.block.Path) {
		return "", "", errors.New("the directory contains a directory that is reserved for Holdfast")
	}
	*d = directory{block: d.block, tree: d.tree, members: map[string]*disk{}, want: manifest{}, have: manifest{}}
	if text, err := os.ReadFile(d.block.manifestPath(d.block.Path)); err == nil {
		_ = json.Unmarshal(text, &d.installed) // without a manifest all files count as foreign
	}
	root, err := d.tree.OpenRoot()
	if err == nil {
		defer root.Close()
	} else if !errors.Is(err, fs.ErrNotExist) {
		return "", "", err
	}
	if err := d.scan(root); err != nil {
		return "", "", err
	}
	if d.scanned = true; root == nil || len(d.have) == 0 && len(d.want) > 0 {
		return d.want.sum(), "", nil
	}
	return d.want.sum(), d.have.sum(), nil
}

// scan compares the directory with its block. root is nil if the directory does not exist.
func (d *directory) scan(root *os.Root) error {
	block, obsolete := d.block.Spec, mapkeys.Sorted(d.installed)
	owner, err := atomicfile.Access{UID: -1, GID: -1}.With(0, block.Owner) // one lookup for all files
	if err != nil {
		return err
	}
	block.Owner = strings.ReplaceAll(owner.Owner(), "-1", "")
	if block.Purge && root != nil {
		items, err := filetree.List(root, filetree.Limits{Files: 2 * file.MaxEntries, Bytes: maxPurged})
		if err != nil {
			return fmt.Errorf("cannot purge: %w", err)
		}
		obsolete = lists.Map(items[1:], func(i filetree.Item) string { return i.Name })
	}
	for _, e := range block.Entries {
		if d.want[e.Name], err = d.addMember(e.Name, block.Member(e)); err != nil {
			return err
		} else if d.want[e.Name] != d.have[e.Name] {
			d.writes = append(d.writes, e.Name)
		}
	}
	for _, name := range lists.Filter(obsolete, func(name string) bool { return d.want[name] == "" }) {
		if _, err := d.addMember(name, block.Member(file.Entry{Name: name, Mode: 0o644})); err != nil {
			return err
		} else if d.have[name] != "" {
			d.deletions = append(d.deletions, name)
		}
	}
	if slices.Sort(d.deletions); root == nil {
		return nil
	}
	if info, err := root.Stat("."); err == nil && info.ModTime().After(d.block.changed) {
		d.block.changed = info.ModTime()
	}
	return d.findUnmanaged(root)
}

// maxPurged limits the size of a purged directory, whose foreign files are copied to the state directory.
const maxPurged = 64 << 20

func (d *directory) addMember(name string, spec file.Spec) (want string, err error) {
	m := &disk{Node: d.block.Node, Spec: spec, content: spec.Content, open: func() (*os.File, atomicfile.Access, error) { return d.tree.Open(name) }}
	d.members[name] = m
	want, have, err := m.Sums()
	if atomicfile.Absent(err) || err == nil && have == "" {
		return want, nil
	}
	if d.have[name] = have; m.changed.After(d.block.changed) {
		d.block.changed = m.changed
	}
	return want, err
}

// parents returns the set of directories above some files.
func parents(names []string) map[string]bool {
	set := map[string]bool{".": true}
	for _, name := range names {
		for dir := filepath.Dir(name); !set[dir]; dir = filepath.Dir(dir) {
			set[dir] = true
		}
	}
	return set
}

// findUnmanaged fails if an unmanaged entry is in the way of a wanted file.
func (d *directory) findUnmanaged(root *os.Root) error {
	needed, emptied := parents(mapkeys.Sorted(d.want)), parents(d.deletions)
	return fs.WalkDir(root.FS(), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || d.have[name] != "" || e.IsDir() && (needed[name] || emptied[name]) || atomicfile.IsStaged(e.Name()) {
			return err
		}
		for above := name; above != "."; above = filepath.Dir(above) {
			if needed[name] || d.want[above] != "" {
				return fmt.Errorf("%.80q conflicts with a managed file and was not installed by the cluster: move or remove it", name)
			}
		}
		if d.unmanaged = append(d.unmanaged, name); e.IsDir() {
			return fs.SkipDir
		}
		return nil
	})
}

// foreign selects the existing files whose content the cluster did not install.
func (d *directory) foreign(names []string) []string {
	return lists.Filter(names, func(name string) bool {
		content, _, _ := strings.Cut(d.have[name], " ")
		return !strings.HasPrefix(d.installed[name], content)
	})
}

func (d *directory) compare() (string, error) {
	if _, _, err := d.sums(); err != nil {
		return "", err
	}
	var out strings.Builder
	for _, name := range d.writes {
		if d.have[name] == "" {
			fmt.Fprintf(&out, "%s: missing\n", name)
			continue
		}
		difference, _, err := d.members[name].compare()
		if err != nil {
			return "", err
		}
		fmt.Fprintf(&out, "%s:\n%s", name, difference)
	}
	for _, name := range d.deletions {
		fmt.Fprintf(&out, "%s: not in the configuration\n", name)
	}
	if len(d.unmanaged) > 0 {
		fmt.Fprintf(&out, "not managed: %s\n", plain.OneLine(plain.Few(d.unmanaged, 20)))
	}
	return out.String(), nil
}
