package daemon

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-ha/holdfast/agents/filesystem"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A script that mounts a disk by hand may start its resource a second later. So file systems are not
// only looked for at intervals, but also whenever the table of mounts changes.

// diskPause is the least time between two such looks. A host of containers mounts all the time.
const diskPause = 200 * time.Millisecond

// diskWatch listens to the table of mounts while there are file systems to look for.
type diskWatch struct {
	resources []policy.Action
	changed   <-chan struct{} // nil while it does not listen
	end       func()
}

// follow takes the first file systems among some resources. If it cannot listen, the intervals remain.
func (w *diskWatch) follow(agent *filesystem.Agent, all []policy.Action) {
	w.resources = nil
	for _, a := range all {
		if a.Type == "filesystem" && len(w.resources) < strayBatch {
			w.resources = append(w.resources, a)
		}
	}
	switch {
	case len(w.resources) > 0 && w.changed == nil:
		w.changed, w.end, _ = agent.Changes()
	case len(w.resources) == 0 && w.changed != nil:
		w.end()
		w.changed = nil
	}
}

func (d *Daemon) lookAtDisks(ctx context.Context, disks []policy.Action) {
	for i := range disks {
		d.lookForStray(ctx, &disks[i], true)
	}
	d.publishFaults(ctx)
	select {
	case <-ctx.Done():
	case <-time.After(diskPause):
	}
}

// foundAside notes what a probe or a refused start has found. It is published with that result.
func (d *Daemon) foundAside(_ context.Context, resource, directory string) {
	d.asides.note(resource, directory)
}

// publishAside fails until the log has this node's note on a resource, if there is one.
//
// Invariant: the log has it before that result. A new resource starts as soon as its probes are in, and a
// refused one goes on to the next node.
func (d *Daemon) publishAside(ctx context.Context, resource string) error {
	if !d.asides.has(resource) {
		return nil
	}
	d.publishFaults(ctx)
	if me := d.machine.State().Nodes[d.name]; me != nil && me.Phase == state.PhaseMember && !me.ReportsAside(resource) {
		return errors.New("the log does not know yet that its disk is mounted here by hand")
	}
	return nil
}
