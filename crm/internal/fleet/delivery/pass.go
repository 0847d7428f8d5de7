package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// How long the commands of a file block may take. A commit waits for the checks, and gives each node ten seconds.
const (
	CheckLimit = 8 * time.Second
	ThenLimit  = 5 * time.Minute
)

// Node is the machine that files and secrets are kept on.
type Node struct {
	Name     string
	StateDir string
	Secret   func(name string) (string, error) // as an agent would get it
}

// Order is all that a node has to have.
type Order struct {
	Index   uint64 // of the deliveries
	Files   []file.Spec
	Facts   file.Facts
	Secrets map[string]state.Secret
}

// Pass is one comparison of a node with its order.
type Pass struct {
	Node
	Order
	Repair []string                                      // the files to put right, with their "then"
	Fetch  func(context.Context, string) ([]byte, error) // gets the value with an ID from another member

	mu     sync.Mutex
	faults map[string]fault.Fault // by object
}

// Faults are those found so far. They can be told while the pass hangs: what it has not come to counts as one, and so
// does each of the wanted files that is newer than the pass.
func (p *Pass) Faults(wanted []file.Spec) (out fault.List) {
	p.mu.Lock()
	all := maps.Clone(p.faults)
	p.mu.Unlock()
	for _, f := range wanted {
		if !slices.ContainsFunc(p.Files, func(o file.Spec) bool { return o.Path == f.Path && reflect.DeepEqual(o, f) }) {
			all[f.Path] = fault.Fault{Code: fault.FileNotPlaced, Object: f.Path, Text: errUnderWay.Error()}
		}
	}
	for _, object := range mapkeys.Sorted(all) {
		out = append(out, all[object])
	}
	return out
}

func (p *Pass) note(code finding.Code, object string, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if delete(p.faults, object); err != nil {
		p.faults[object] = fault.Fault{Code: code, Object: object, Text: err.Error()}
	}
}

var errUnderWay = errors.New("installing the file is slow and still in progress")

// Start begins the pass. The channel is closed at its end.
func (p *Pass) Start(ctx context.Context) <-chan struct{} {
	p.faults = map[string]fault.Fault{}
	for name := range p.Secrets {
		p.note(fault.SecretNotCarried, name, errUnderWay)
	}
	for _, f := range p.Files {
		p.note(fault.FileNotPlaced, f.Path, errUnderWay)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		p.keepSecrets(ctx) // files may be made of them
		p.finish(p.keepFiles(ctx))
		p.forgetOthers()
	}()
	return ended
}

// keepFiles returns the files that are in place.
func (p *Pass) keepFiles(ctx context.Context) (placed []*disk) {
	for _, spec := range p.Files {
		repair := slices.Contains(p.Repair, spec.Path)
		d, err := p.disk(ctx, spec, p.Facts)
		if err == nil {
			err = file.Keep(d, spec.Repair || repair)
		}
		if r := d.Record(); err == nil && r.Failed != "" && repair {
			err = d.Save(file.Record{Placed: r.Placed, Due: true})
		}
		switch {
		case errors.Is(err, file.ErrChanged):
			p.note(fault.FileChanged, spec.Path, fmt.Errorf("%w at %s", err, d.changed.UTC().Format("2006-01-02 15:04 MST")))
		case err != nil:
			p.note(fault.FileNotPlaced, spec.Path, d.discreet(err))
		default:
			if placed = append(placed, d); d.Record().Due && spec.Then != "" {
				err = errUnderWay
			}
			p.note(fault.ThenFailed, spec.Path, err)
		}
	}
	return placed
}

// finish runs each "then" that is due. That is after all files, and once for files with the same line, so a service reads them together.
func (p *Pass) finish(placed []*disk) {
	ran := map[string]error{}
	once := func(d *disk, line string) error {
		key := strings.NewReplacer("${path}", d.Path, "$path", d.Path).Replace(line)
		if _, done := ran[key]; !done && line != "" {
			ran[key] = d.discreet(d.run(line, d.Path, ThenLimit))
		}
		return ran[key]
	}
	for _, d := range placed { // before any "then", which may restart a unit
		if d.Record().Due {
			_ = once(d, reload(d.Path)) // the next call has the result
		}
	}
	for _, d := range placed {
		err := file.Finish(d, func() error { return cmp.Or(once(d, reload(d.Path)), once(d, d.Then)) })
		if failed := d.Record().Failed; failed != "" {
			err = errors.New(failed)
		}
		p.note(fault.ThenFailed, d.Path, err)
	}
}

// unitFolders are where systemd reads units, and podman's generator its own.
var unitFolders = []string{"/etc/systemd/system", "/run/systemd/system", "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system", "/etc/containers/systemd"}

// reload is the line that a file needs before its "then". Without it systemd would go on with the old unit, even across a restart.
func reload(path string) string {
	if slices.ContainsFunc(unitFolders, func(folder string) bool { return file.Within(path, folder) }) {
		return "systemctl daemon-reload"
	}
	return ""
}

// forgetOthers removes the records of files that are no longer kept. The files stay.
func (p *Pass) forgetOthers() {
	records, _ := filepath.Glob(filepath.Join(p.StateDir, recordsFolder, "*.json"))
	for _, f := range p.Files {
		own := p.recordPath(f.Path)
		records = slices.DeleteFunc(records, func(path string) bool { return path == own })
	}
	for _, path := range records {
		_ = os.Remove(path) // the next pass tries again
	}
}
