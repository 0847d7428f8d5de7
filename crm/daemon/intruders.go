package daemon

import (
	"path/filepath"
	"time"

	"github.com/holdfast-ha/holdfast/agents/filesystem"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/thread"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// intruders are programs on this node that get in a resource's way.
type intruders struct {
	rests   time.Time   // no search for writers until then; only scanService.run uses it
	writers foundFaults // processes that write below a mount point
	rival   foundFaults // a keepalived with an address of the cluster
}

// lookForWriters finds processes for which a file system could not fail over to this node. That may read
// the open files of all processes, so it gets a hundredth of a CPU at most.
func (in *intruders) lookForWriters(resources []policy.Action) {
	began := time.Now()
	if began.Before(in.rests) {
		return
	}
	var found fault.List
	used := thread.Time(func() {
		for _, a := range resources {
			if dir := a.Params["directory"]; trait.Mount.Has(a.Class, a.Type) && filepath.IsAbs(dir) {
				if err := filesystem.WriterBelow(dir); err != nil {
					found = append(found, fault.Fault{Code: fault.CannotStart, Resource: a.Resource, Text: plain.OneLine(err.Error())})
				}
			}
		}
	})
	in.rests = began.Add(100 * used)
	in.writers.Store(&found)
}

// lookForKeepalived finds one that was left enabled, or is started again, with an address among some resources.
func (in *intruders) lookForKeepalived(resources []policy.Action) {
	var found fault.List
	if text := precheck.KeepalivedRival("/", resources); text != "" {
		found = fault.List{{Code: fault.StartsAtBoot, Text: text}}
	}
	in.rival.Store(&found)
}
