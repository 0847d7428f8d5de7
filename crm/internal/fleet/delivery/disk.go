package delivery

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/atomicfile"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
	fenceagent "github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/internal/linediff"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/secretive"
)

const (
	recordsFolder  = "files"
	replacedFolder = "replaced"
)

// disk is one managed file on the real machine.
type disk struct {
	Node
	file.Spec
	ctx     context.Context
	secrets map[string]string
	content []byte
	staged  *atomicfile.Staged
	err     error     // why the content could not be rendered
	changed time.Time // when the file in place was last written

	open func() (*os.File, atomicfile.Access, error) // opens the installed file
	dir  *directory                                  // nil for a regular file
}

// disk renders a file. The result is never nil.
func (n Node) disk(ctx context.Context, spec file.Spec, facts file.Facts) (d *disk, err error) {
	d = &disk{Node: n, Spec: spec, ctx: ctx, secrets: map[string]string{}}
	d.open = func() (*os.File, atomicfile.Access, error) { return atomicfile.Open(spec.Path) }
	if spec.Directory {
		d.dir = &directory{block: d, tree: atomicfile.NewTree(spec.Path)}
	}
	if file.Within(spec.Path, n.StateDir) {
		return d, errors.New("the path is inside a directory that is reserved for Holdfast")
	}
	for _, name := range spec.Secrets {
		if d.secrets[name], err = n.Secret(name); err != nil {
			return d, err
		}
	}
	d.content, err = config.RenderFile(spec, facts, d.secrets)
	return d, err
}

func (n Node) recordPath(path string) string {
	return filepath.Join(n.StateDir, recordsFolder, fmt.Sprintf("%x.json", sha256.Sum256([]byte(path))))
}

// ReplacedPath is where a node keeps the file that it has set aside.
func (n Node) ReplacedPath(path string) string {
	return filepath.Join(n.StateDir, replacedFolder, path)
}

// Sums cover mode and owner only as far as the block sets them.
func (d *disk) Sums() (want, have string, err error) {
	if d.dir != nil {
		return d.dir.sums()
	}
	unset := atomicfile.Access{UID: -1, GID: -1}
	wanted, err := unset.With(atomicfile.Mode(d.Mode), d.Owner)
	if err != nil {
		return "", "", err
	}
	want = fmt.Sprintf("%x %v", sha256.Sum256(d.content), wanted)
	content, is, err := d.read()
	if errors.Is(err, fs.ErrNotExist) {
		return want, "", nil
	}
	if wanted.Mode == unset.Mode {
		is.Mode = unset.Mode
	}
	if wanted.UID == unset.UID {
		is.UID = unset.UID
	}
	if wanted.GID == unset.GID {
		is.GID = unset.GID
	}
	return want, fmt.Sprintf("%x %v", sha256.Sum256(content), is), err
}

// read returns the file in place. One that is too large to be right is cut.
func (d *disk) read() ([]byte, atomicfile.Access, error) {
	f, access, err := d.open()
	if err != nil {
		return nil, access, err
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil {
		d.changed = info.ModTime()
	}
	content, err := io.ReadAll(io.LimitReader(f, file.MaxSize+1))
	return content, access, err
}

func (d *disk) SetAside() error {
	f, _, err := d.open()
	if err != nil {
		return err
	}
	defer f.Close()
	aside := d.ReplacedPath(d.Path)
	if _, err := os.Lstat(aside); err == nil { // the first one, mostly the package's, stays for good
		aside += ".last"
	}
	return atomicfile.Write(aside, f, 0o600, "")
}

func (d *disk) hide(text string) string {
	for _, e := range d.Entries {
		text = fenceagent.Hide(secretive.Inside(string(e.Content)), text)
	}
	return fenceagent.Hide(append(slices.Collect(maps.Values(d.secrets)), secretive.Inside(string(d.content))...), text)
}

// discreet makes an error fit for the log: one line without secrets, and without the path, which stands beside it.
func (d *disk) discreet(err error) error {
	if err == nil {
		return nil
	}
	if own, is := errors.AsType[*atomicfile.Error](err); is && own.Path == d.Path {
		err = own.Err
	}
	return errors.New(plain.Line(plain.OneLine(d.hide(err.Error())), 600))
}

// Compare shows how the file in place differs from the wanted one, and returns its content unless that has secrets.
func (n Node) Compare(ctx context.Context, spec file.Spec, facts file.Facts) (difference string, content []byte, err error) {
	d, err := n.disk(ctx, spec, facts)
	if err != nil {
		return "", nil, d.discreet(err)
	}
	if d.dir != nil {
		difference, err = d.dir.compare()
		return difference, nil, d.discreet(err)
	}
	return d.compare()
}

func (d *disk) compare() (difference string, content []byte, err error) {
	content, is, err := d.read()
	if err != nil {
		return "", nil, d.discreet(err)
	}
	if wanted, _ := is.With(atomicfile.Mode(d.Mode), d.Owner); wanted != is { // a missing owner is a fault of its own
		difference = fmt.Sprintf("mode and owner are %v, but should be %v\n", is, wanted)
	}
	switch {
	case bytes.Equal(content, d.content):
	case len(content) > file.MaxSize || bytes.Contains(content, []byte{0}) || bytes.Contains(d.content, []byte{0}):
		difference += "the contents differ (not shown: too long or binary)\n"
	case len(d.secrets) > 0: // the file in place may have an earlier value
		difference += "the contents differ (not shown: they contain secrets)\n"
	case d.Private() || is.Mode&0o004 == 0:
		difference += "the contents differ (not shown: the file is not world-readable)\n"
	default:
		difference += cmp.Or(linediff.Unified(file.Mask(string(d.content)), file.Mask(string(content))), "the contents differ in a sensitive value, which is not shown\n")
	}
	if len(d.secrets) > 0 {
		content = nil
	}
	return difference, content, nil
}

// record returns the record of a file. A file without a readable record counts as new.
func (n Node) record(path string) (r file.Record) {
	if text, err := os.ReadFile(n.recordPath(path)); err == nil {
		_ = json.Unmarshal(text, &r)
	}
	return r
}

// run runs a command of the block on a file. A temporary name in the output is replaced by the file's path.
func (d *disk) run(line, path string, limit time.Duration, wrapper ...string) error {
	output, err := remoteexec.RunLine(d.ctx, d.Name, d.StateDir, line, path, limit, wrapper...)
	if output = strings.TrimSpace(strings.ReplaceAll(output, path, d.Path)); err != nil && output != "" {
		return fmt.Errorf("%w: %s", err, output)
	}
	return err
}
