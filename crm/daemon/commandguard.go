package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/executor"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// stopCopyLimit exceeds systemd's default stop timeout of 90 seconds.
const stopCopyLimit = 2 * time.Minute

// commandGuard protects the resources from the command of a roll or a file, which may restart or start any unit.
type commandGuard struct {
	local.Node
	scans    *scanService
	exec     func() *executor.Executor
	decision func(time.Time) (*control.Decision, error)
}

// begin is called before a command starts, and finish after it has exited. finish reports the resources that the
// command left down. It also stops the second copies that the command started, and returns an error if there were any.
//
// Invariant: only a unit that was seen stopped before the command is stopped. An older copy may be an operator's.
func (g commandGuard) begin(ctx context.Context) (finish func() error) {
	in := g.Machine.State().Allowed(time.Now())
	var stopped []policy.Action
	if in.Config != nil {
		stopped = lists.Filter(forbidden(in, g.Name, nil), func(a policy.Action) bool {
			if a.Class != "systemd" || !countsAsStopped(g.Machine.State(), a.Resource, g.Name) {
				return false
			}
			r, err := g.scans.probeAside(ctx, &a)
			return err == nil && (r.Status == agents.NotInstalled || r.Status == agents.Done && (r.Code == agents.NotRunning || r.Code == agents.ErrInstalled))
		})
	}
	finishRestarts := g.exec().ExpectRestarts()
	return func() (first error) {
		reported := make(chan struct{})
		go func() { // neither a slow stop nor a slow report may delay the other
			defer close(reported)
			finishRestarts(ctx)
		}()
		for _, a := range slices.Backward(stopped) { // the members of a group stop in reverse order
			unit := agents.Spec{Class: a.Class, Provider: a.Provider, Type: a.Type}
			first = cmp.Or(first, g.exec().IfUnused(ctx, a.Resource, unit, func(ctx context.Context) error { return g.stopCopy(ctx, &a) }))
		}
		if <-reported; first != nil {
			g.scans.publishFaults(ctx)
		}
		return first
	}
}

// stopCopy stops a unit that runs here although the cluster has not started it, and returns an error that says so.
func (g commandGuard) stopCopy(ctx context.Context, a *policy.Action) error {
	r, err := g.scans.probeAside(ctx, a)
	running := err == nil && r.Status == agents.Done && r.Code.Healthy() == agents.OK
	if !running || !countsAsStopped(g.Machine.State(), a.Resource, g.Name) || !g.manages(a.Resource) {
		return nil
	}
	g.Log.Warn("stopping a second copy of a resource that a command started", "resource", a.Resource)
	if r, err = g.scans.runAside(ctx, a, agents.Stop, stopCopyLimit); err == nil && (r.Status != agents.Done || r.Code != agents.OK) {
		err = errors.New(r.String())
	}
	if err != nil {
		g.scans.strays.note(a.Resource, remedyFor(a))
		return fmt.Errorf("the command started a second copy of %s, which the cluster failed to stop: %w", a.Resource, err)
	}
	g.scans.strays.note(a.Resource, "")
	return fmt.Errorf("the command started a second copy of %s, which the cluster has stopped", a.Resource)
}

// manages is false if the resource is unmanaged, or if it, this node or the cluster is in maintenance.
func (g commandGuard) manages(resource string) bool {
	d, err := g.decision(time.Now())
	return err == nil && !g.Machine.State().InMaintenance() && !d.LeavesAlone(resource, g.Name) &&
		!slices.ContainsFunc(d.Plan.Current, func(at policy.Placement) bool { return at.Resource == resource && at.Unmanaged })
}
