package scheduler

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// requireFiles closes the nodes that lack the current version of a job's files or secrets. A job depends on the
// managed files that list it in "on", and on those that its command names.
func (pl *Placer) requireFiles(job *jobstate.Spec, places []Place) {
	paths := job.Paths()
	files := lists.Filter(pl.state.FileSpecs(), func(f file.Spec) bool { return paths[f.Path] || slices.Contains(f.On, job.Name) })
	if len(files) == 0 && !usesSecrets(job) {
		return
	}
	for i := range places {
		p := &places[i]
		if p.Closed != "" {
			continue
		}
		if pl.state.FilesBehind(p.Node) {
			p.Closed, p.Delivering = "has not received the latest files and secrets", true
		} else if k := slices.IndexFunc(files, func(f file.Spec) bool { return !pl.hasCurrentFile(p.Node, f) }); k >= 0 {
			p.Closed = "lacks the current version of " + files[k].Path
		}
	}
}

// hasCurrentFile reports whether a member that has processed the latest delivery has the current version of a file.
func (pl *Placer) hasCurrentFile(node string, f file.Spec) bool {
	receipt := pl.state.Nodes[node].Receipt
	// After a failed rollout, the previous version remains in use.
	rejected := slices.ContainsFunc(pl.state.Deliveries.Files, func(o state.File) bool { return o.Path == f.Path && o.Rejected != "" })
	if slices.Contains(receipt.Unusable, f.Path) || slices.Contains(receipt.Waiting, f.Path) && !rejected {
		return false
	}
	failed := receipt.Faults.Of(fault.FileNotPlaced)
	return pl.getsFile(f, node) && !slices.ContainsFunc(failed, func(x fault.Fault) bool { return x.Object == f.Path })
}

func usesSecrets(job *jobstate.Spec) bool {
	for _, value := range job.Environment {
		if _, _, isRef := secretref.Parse(value); isRef {
			return true
		}
	}
	return false
}
