package delivery

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/atomicfile"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// host is a [file.Host] on the real machine, for one pass.
type host struct {
	Node
	ctx   context.Context
	files map[string]*disk
}

func (n Node) host(ctx context.Context, specs []file.Spec, facts file.Facts) *host {
	h := &host{n, ctx, map[string]*disk{}}
	for _, spec := range specs {
		d, err := n.disk(ctx, spec, facts)
		h.files[spec.Path], d.err = d, err
	}
	return h
}

// close removes the staged files that were not installed.
func (h *host) close() {
	for _, d := range h.files {
		if d.staged != nil {
			d.staged.Discard()
		}
		if d.dir != nil {
			_ = os.RemoveAll(d.dir.preview) // prune tries again
		}
	}
}

func (h *host) Sums(path string) (want, have string, err error) {
	if d := h.files[path]; d.err != nil {
		return "", "", d.err
	}
	return h.files[path].Sums()
}

func (h *host) Commit(path string) error {
	if dir := h.files[path].dir; dir != nil {
		return dir.commit()
	}
	return h.files[path].staged.Commit()
}

func (h *host) Record(path string) file.Record { return h.record(path) }

func (h *host) Save(path string, r file.Record) error {
	if d := h.files[path]; d != nil && d.dir != nil && r.Placed == d.dir.want.sum() && d.dir.scanned {
		if err := h.saveJSON(h.manifestPath(path), d.dir.want); err != nil {
			return err
		}
	}
	return h.saveJSON(h.recordPath(path), r)
}

// saveJSON fails once the daemon is stopping, so that an interrupted "then" stays due.
func (h *host) saveJSON(path string, value any) error {
	text, err := json.Marshal(value)
	if err = errors.Join(err, h.ctx.Err()); err != nil {
		return err
	}
	return atomicfile.Write(path, bytes.NewReader(text), 0o600, "")
}

// maxConcurrentChecks limits the check commands that run at the same time.
const maxConcurrentChecks = 8

func (h *host) Stage(changed, checked []string) map[string]error {
	failures, staged := map[string]error{}, map[string]string{}
	checked = lists.Filter(checked, func(path string) bool { return h.files[path].Check != "" })
	var unmanaged []graft
	for _, path := range changed {
		d := h.files[path]
		if d.dir != nil {
			if failures[path] = d.dir.stage(len(checked) > 0); failures[path] == nil {
				staged[path], unmanaged = d.dir.preview, append(unmanaged, d.dir.grafts()...)
			}
		} else if d.staged, failures[path] = atomicfile.Stage(path, bytes.NewReader(d.content), atomicfile.Mode(d.Mode), d.Owner); failures[path] == nil {
			staged[path] = d.staged.Path()
		}
	}
	checked = lists.Filter(checked, func(path string) bool { return failures[path] == nil })
	var enter []string
	if slices.ContainsFunc(checked, func(path string) bool {
		return len(staged) > 1 || len(staged) == 1 && (staged[path] == "" || h.files[path].Directory)
	}) {
		var leave func()
		enter, leave = stagedView(staged, unmanaged...)
		defer leave()
	}
	results, slots := make([]error, len(checked)), make(chan struct{}, maxConcurrentChecks)
	var all sync.WaitGroup
	for i, path := range checked {
		slots <- struct{}{}
		all.Go(func() {
			d := h.files[path]
			if enter == nil {
				path = cmp.Or(staged[path], path)
			}
			results[i] = d.run(d.Check, path, CheckLimit, enter...)
			<-slots
		})
	}
	all.Wait()
	for i, err := range results {
		if err != nil {
			failures[checked[i]] = fmt.Errorf("its check fails: %w", err)
		}
	}
	return failures
}

// Then runs each distinct command once, so that a service reads its files together.
func (h *host) Then(paths []string) map[string]error {
	ran, failures := map[string]error{}, map[string]error{}
	once := func(path, line string) error {
		key := strings.NewReplacer("${path}", path, "$path", path).Replace(line)
		if _, done := ran[key]; !done && line != "" {
			ran[key] = h.discreet(path, h.files[path].run(line, path, ThenLimit))
		}
		return ran[key]
	}
	for _, path := range paths { // before any "then", which may restart a unit
		failures[path] = once(path, reload(path))
	}
	paths = lists.Filter(paths, func(path string) bool { return h.files[path].Then != "" })
	finish := func() error { return nil }
	if h.Guard != nil && len(paths) > 0 {
		finish = h.Guard(h.ctx)
	}
	for _, path := range paths {
		failures[path] = cmp.Or(failures[path], once(path, h.files[path].Then))
	}
	err := finish()
	for _, path := range paths {
		failures[path] = cmp.Or(failures[path], err)
	}
	return failures
}

// discreet removes the secrets of all files from an error, because a command of one file may print another file.
func (h *host) discreet(path string, err error) error {
	if err == nil {
		return nil
	}
	own := *h.files[path]
	own.secrets = map[string]string{}
	for _, d := range h.files {
		maps.Copy(own.secrets, d.secrets)
	}
	return own.discreet(err)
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

// Trial is the result of staging and checking one file.
type Trial struct {
	Err     error
	Foreign bool // the file would replace one that the cluster did not install

	Replaced, Deleted []string // such files in a directory
}

// Try stages and checks files together, and leaves nothing behind. It returns the results by path.
func (n Node) Try(ctx context.Context, specs []file.Spec, facts file.Facts) map[string]Trial {
	h, out := n.host(ctx, specs, facts), map[string]Trial{}
	defer h.close()
	var changed, checked []string
	for _, spec := range specs {
		want, have, err := h.Sums(spec.Path)
		if err != nil {
			out[spec.Path] = Trial{Err: h.discreet(spec.Path, err)}
			continue
		}
		placed := n.record(spec.Path).Placed
		if checked = append(checked, spec.Path); have == "" || have != want && (placed != want || spec.Repair) {
			changed, out[spec.Path] = append(changed, spec.Path), Trial{Foreign: have != "" && have != placed}
			if dir := h.files[spec.Path].dir; dir != nil {
				out[spec.Path] = Trial{Replaced: dir.foreign(dir.writes), Deleted: dir.foreign(dir.deletions)}
			}
		}
	}
	for path, err := range h.Stage(changed, checked) {
		if err != nil {
			out[path] = Trial{Err: h.discreet(path, err)}
		}
	}
	return out
}
