package daemon

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/filesystem"
	"github.com/holdfast-ha/holdfast/agents/systemd"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// A unit that is enabled starts at each boot of its node. The probe then finds two copies, and the
// one that serves is restarted. So the status warns of such a unit until it is disabled. The same
// goes for a file system in fstab, which two nodes would then have mounted. A keepalived that is enabled and
// a process that writes below a mount point are the other things on this node that get in a resource's way.

// enabledUnits are this node's warnings. Each unit is asked once after a change of the
// configuration, of the nodes or of what is enabled here, and again for as long as it is enabled.
type enabledUnits struct {
	all, due []policy.Action // only runStrays uses these
	links    string          // see linksStamp; and fstab
	rests    time.Time       // no search for writers until then

	mu       sync.Mutex
	warnings map[string]string // by resource
	rival    string            // of a keepalived

	writers foundFaults // below mount points
}

func (e *enabledUnits) list() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	list := slices.Sorted(maps.Values(e.warnings))
	if e.rival != "" {
		list = append(list, e.rival)
	}
	return list
}

// lookForWriters finds processes for which a file system could not fail over to this node. That may read
// the open files of all processes, so it gets a hundredth of the time at most.
func (e *enabledUnits) lookForWriters() {
	began := time.Now()
	if began.Before(e.rests) {
		return
	}
	var found fault.List
	for _, a := range e.all {
		if dir := a.Params["directory"]; a.Class == agents.BuiltIn && filepath.IsAbs(dir) {
			if err := filesystem.WriterBelow(dir); err != nil {
				found = append(found, fault.Fault{Code: fault.CannotStart, Resource: a.Resource, Text: plain.OneLine(err.Error())})
			}
		}
	}
	e.rests = began.Add(100 * time.Since(began))
	e.writers.Store(&found)
}

// lookForKeepalived finds one that was left enabled, or is started again, with an address among some resources.
func (e *enabledUnits) lookForKeepalived(all []policy.Action) {
	rival := precheck.KeepalivedRival("/", all)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.rival = rival
}

// askAgain makes the units among some resources due, and forgets all others.
func (e *enabledUnits) askAgain(all []policy.Action) {
	e.all = slices.DeleteFunc(slices.Clone(all), func(a policy.Action) bool {
		return a.Class != "systemd" && (a.Class != agents.BuiltIn || a.Type != "filesystem")
	})
	e.due = slices.Clone(e.all)
	e.mu.Lock()
	defer e.mu.Unlock()
	kept := map[string]string{}
	for _, a := range e.due {
		if text := e.warnings[a.Resource]; text != "" {
			kept[a.Resource] = text
		}
	}
	e.warnings = kept
}

// linksStamp changes when a unit is enabled: systemctl(1) then makes a link in one of these folders.
func linksStamp(units string) string {
	var stamp strings.Builder
	for _, pattern := range []string{"*.wants", "*.requires"} {
		dirs, _ := filepath.Glob(filepath.Join(units, pattern)) // the pattern is well-formed
		for _, dir := range dirs {
			entries, _ := os.ReadDir(dir) // a folder that has gone has no links
			for _, entry := range entries {
				stamp.WriteString(entry.Name() + "/")
			}
		}
	}
	return stamp.String()
}

// lookForEnabled asks a few of the units that are due.
func (d *Daemon) lookForEnabled(ctx context.Context) {
	e := &d.enabled
	if len(e.all) == 0 {
		return
	}
	fstab, _ := os.ReadFile("/etc/fstab") // without the file nothing is mounted
	if now := linksStamp("/etc/systemd/system") + string(fstab); now != e.links {
		e.links, e.due = now, slices.Clone(e.all)
	}
	for range min(strayBatch, len(e.due)) {
		a := e.due[0]
		e.due = e.due[1:]
		r, err := d.askAside(ctx, &a, agents.ValidateAll)
		e.mu.Lock()
		if delete(e.warnings, a.Resource); err == nil && bootWarning(a, r) != "" {
			e.warnings[a.Resource], e.due = bootWarning(a, r), append(e.due, a)
		}
		e.mu.Unlock()
	}
}

// bootWarning is what the validation of a unit or a file system says about the boot, or "".
func bootWarning(a policy.Action, r agents.Result) string {
	switch {
	case systemd.StartsAtBoot(r):
		return systemd.BootWarning(r)
	case a.Class == agents.BuiltIn && r.Status == agents.Done && r.Code == agents.OK:
		return r.Reason // a line in fstab is all that a valid file system is remarked for
	}
	return ""
}
