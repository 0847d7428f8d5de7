package adopt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Back moves this node from Holdfast to Pacemaker. On the last node it also hands the services over.
// It undoes an adoption that has not finished, too.
func (a *Adoption) Back(ctx context.Context) (*Result, error) {
	unlock, err := a.lock()
	if err != nil {
		return nil, err
	}
	defer unlock()
	out := &Result{Manager: ToPacemaker, DryRun: a.DryRun}
	rec, err := a.load()
	if err != nil {
		return nil, err
	}
	member, err := a.Daemon.Member()
	if err != nil {
		return nil, err
	}
	if member {
		saved := *rec
		// An earlier run that was killed may have begun to stop the daemon, which then ends at any moment.
		if rec, err = a.prepareBack(ctx, rec, out); saved.Back && notConnected(err) {
			rec = &saved
		} else if err != nil {
			return out, err
		}
	}
	if a.DryRun {
		return out, nil
	}
	if member || rec.Back {
		a.step("stopping and disabling Holdfast; the services keep running")
		if err := a.Daemon.Retire(ctx); err != nil {
			return out, err
		}
	}
	if err := a.restore(ctx, rec); err != nil {
		return out, err
	}
	return out, a.finishBack(ctx, rec, out)
}

// prepareBack puts Holdfast into maintenance, and saves what Pacemaker needs of it.
func (a *Adoption) prepareBack(ctx context.Context, rec *record, out *Result) (*record, error) {
	blocked, err := a.Pacemaker.blocked()
	if err != nil {
		return nil, err
	}
	status, err := a.API.Status(ctx)
	if notConnected(err) {
		return rec, a.withoutDaemon(ctx, rec, blocked, err)
	} else if err != nil {
		return nil, err
	}
	st, err := a.API.State(ctx)
	if err != nil {
		return nil, err
	}
	if !blocked {
		if st.Config.Version > 0 {
			return nil, Refusal("this node was not adopted from Pacemaker; 'crm export' writes its configuration as a CIB")
		}
		rec = &record{Node: status.Node} // Pacemaker still has its attributes
	}
	m, err := a.beginBack(ctx, st, status, out)
	if err != nil || a.DryRun {
		return nil, err
	}
	if rec.Back, rec.CIB = true, ""; st.Config.Version > 0 {
		if st, err = a.restingState(ctx); err != nil {
			return nil, err
		}
		text, err := a.export(ctx, &Survey{}, st, m)
		if err != nil {
			return nil, err
		}
		rec = &record{Node: status.Node, Back: true, CIB: string(text), Attributes: transientAttributes(st, status.Node), Tickets: st.Tickets}
	}
	return rec, a.save(rec)
}

func notConnected(err error) bool {
	var e *api.Error
	return errors.As(err, &e) && e.Kind == api.NotConnected
}

// withoutDaemon accepts a daemon that does not run if this command has stopped it, or if an
// adoption ended before it had replaced Pacemaker here.
func (a *Adoption) withoutDaemon(ctx context.Context, rec *record, blocked bool, silence error) error {
	if rec.Back {
		return nil
	}
	if !blocked {
		if now, err := a.Pacemaker.query(ctx); err == nil && now.marker != nil {
			rec.Attributes = nil
			return nil
		}
	}
	return fmt.Errorf("cannot read the current configuration: %w", silence)
}

// beginBack marks the cluster and puts it into maintenance. The last nodes have no quorum any more,
// and find both done.
func (a *Adoption) beginBack(ctx context.Context, st *state.State, status *api.Status, out *Result) (*marker, error) {
	m, err := parseMarker(st.Attributes[markerName])
	if err != nil {
		return nil, err
	}
	if m == nil {
		m = &marker{Stay: status.Options.Maintenance || policy.IsTrue(state.Option(st.Config.Policy, maintenanceOption))}
	}
	begun := m.Back
	m.Back = true
	if st.Config.Version > 0 {
		out.Survey = &Survey{}
		if !begun {
			if err := notMembers(st, slices.Sorted(maps.Keys(st.Nodes))...); err != nil {
				out.Survey.refuse("%v", err)
			}
		}
		if _, err := a.export(ctx, out.Survey, st, m); err != nil {
			return nil, err
		}
	}
	if a.DryRun || begun && st.Settings.Cluster.Maintenance || st.Config.Version == 0 && !status.Cluster.Quorum {
		return m, nil
	}
	if !begun {
		if err := a.Confirm(out.Survey, "Nothing is monitored or recovered until you have run this command on every node. Return the cluster to Pacemaker?"); err != nil {
			return nil, err
		}
	}
	a.step("putting Holdfast into maintenance")
	if err := a.setAttribute(ctx, markerName, m.String()); err != nil {
		return nil, err
	}
	_, err = a.API.Maintenance(ctx, api.MaintenanceRequest{}, false)
	return m, err
}

// restingState waits until this node knows of the maintenance, and no service is being changed.
func (a *Adoption) restingState(ctx context.Context) (st *state.State, err error) {
	var gone error // a daemon that has ended does not come back
	err = await(ctx, func() error {
		if st, err = a.API.State(ctx); notConnected(err) {
			gone = err
			return nil
		} else if err != nil {
			return err
		}
		if !st.Settings.Cluster.Maintenance {
			return errors.New("the cluster is not in maintenance")
		}
		for _, op := range st.Pending {
			if state.Changes(op.Action.Task) {
				return fmt.Errorf("the %s of %s on %s is still in progress", op.Action.Task, op.Action.Resource, op.Node)
			}
		}
		return nil
	})
	return st, cmp.Or(gone, err)
}

// export returns the CIB, if nothing is in the way and the installed Pacemaker accepts it.
func (a *Adoption) export(ctx context.Context, s *Survey, st *state.State, m *marker) ([]byte, error) {
	text, err := a.Pacemaker.Run(ctx, "cibadmin", "--empty")
	if err != nil {
		return nil, err
	}
	empty, err := readSnapshot(text)
	if err != nil {
		return nil, err
	}
	old, err := a.Pacemaker.onDisk()
	if err != nil {
		return nil, err
	}
	if text, err = s.export(st, m, old, empty.header, time.Now()); err != nil {
		return nil, err
	}
	a.Pacemaker.surveyCorosync(s, old.nodes())
	if _, err := a.Pacemaker.simulate(ctx, text, ""); err != nil {
		s.refuse("Pacemaker does not accept the configuration: %v", err)
	}
	return text, s.check(a.Force)
}

// restore starts Pacemaker. If it was blocked, it starts only with a CIB that is in maintenance.
func (a *Adoption) restore(ctx context.Context, rec *record) error {
	blocked, err := a.Pacemaker.blocked()
	if err != nil || !blocked && !rec.Back {
		return err
	}
	if blocked {
		if rec.Back && rec.CIB != "" {
			a.step("writing the configuration to %s", cibFile)
			if err := a.Pacemaker.install([]byte(rec.CIB)); err != nil {
				return err
			}
		}
		if old, err := a.Pacemaker.onDisk(); err != nil {
			return err
		} else if !old.inMaintenance() {
			return refusef("%s is not in maintenance, so Pacemaker would start services that run elsewhere", cibFile)
		}
	}
	a.step("starting Corosync and Pacemaker, in maintenance")
	if err := a.Pacemaker.unblock(ctx); err != nil {
		return err
	}
	return a.Pacemaker.start(ctx)
}

// finishBack waits until this node has joined Pacemaker's cluster, gives it its attributes, and ends
// maintenance if all nodes are there.
func (a *Adoption) finishBack(ctx context.Context, rec *record, out *Result) error {
	now, err := a.rejoin(ctx, rec)
	if err != nil {
		return err
	}
	if !rec.Back || rec.CIB == "" { // a canceled adoption
		restrictTickets(rec.Tickets, now.Status.Tickets)
	}
	if err := a.Pacemaker.setTickets(ctx, rec.Tickets); err != nil {
		return err
	}
	m := now.marker
	if m != nil && !m.Back {
		m.Back = true
		if err := a.Pacemaker.setProperty(ctx, markerName, m.String()); err != nil {
			return err
		}
	}
	if err := os.Remove(a.recordPath()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if m != nil {
		if out.Remaining = now.absent(); len(out.Remaining) > 0 {
			return nil
		}
		if now, err = a.manageBack(ctx, m); err != nil {
			return err
		}
	}
	plan, err := policy.Decide(policy.Input{Now: time.Now(), Config: now.Config, Status: now.Status})
	if err != nil {
		return err
	}
	out.Done, out.Maintenance, out.Running = true, now.inMaintenance(), services(plan.Current, now.Config)
	return nil
}

// rejoin sets the attributes only after the node has joined, because Pacemaker clears them when it starts.
func (a *Adoption) rejoin(ctx context.Context, rec *record) (now *snapshot, err error) {
	if rec.Node == "" {
		return a.Pacemaker.query(ctx)
	}
	a.step("waiting for Pacemaker; this takes 20 s if no other node runs Pacemaker yet")
	err = await(ctx, func() error {
		if now, err = a.Pacemaker.query(ctx); err == nil && (slices.Contains(now.absent(), rec.Node) || now.Status.DC == "") {
			return fmt.Errorf("%s has not joined Pacemaker's cluster: see 'crm_mon -1'", rec.Node)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	a.step("copying the attributes of %s", rec.Node)
	for _, name := range slices.Sorted(maps.Keys(rec.Attributes)) {
		if err := a.Pacemaker.setAttribute(ctx, rec.Node, name, rec.Attributes[name]); err != nil {
			return nil, err
		}
	}
	err = await(ctx, func() error {
		if now, err = a.Pacemaker.query(ctx); err != nil {
			return err
		}
		have := now.attributes(rec.Node)
		for name, value := range rec.Attributes {
			if _, ok := have[name]; !ok && value != "" {
				return fmt.Errorf("the attribute %s has not been written to the CIB", name)
			}
		}
		return nil
	})
	if err == nil {
		a.restoreDelays(ctx, rec, now.Config)
	}
	return now, err
}

// manageBack ends maintenance before it removes the marker, so that a repeated run finds the marker.
func (a *Adoption) manageBack(ctx context.Context, m *marker) (*snapshot, error) {
	a.step("probing the services on all nodes")
	if err := a.Pacemaker.do(ctx, "crm_resource", "--wait", fmt.Sprintf("--timeout=%.0fs", waitLimit.Seconds())); err != nil {
		return nil, err
	}
	var now *snapshot
	err := await(ctx, func() (err error) {
		if now, err = a.Pacemaker.query(ctx); err != nil {
			return err
		}
		return now.busy()
	})
	if err != nil {
		return nil, err
	}
	if !m.Stay && now.inMaintenance() {
		steps, err := a.Pacemaker.simulate(ctx, now.managing(), "")
		if err != nil {
			return nil, err
		}
		if absent := now.absent(); len(absent) > 0 {
			return nil, refusef("Pacemaker stays in maintenance, because %s has left its cluster: run this command on that node", absent[0])
		}
		if err := a.accept(ToPacemaker, steps); err != nil {
			return nil, err
		}
		if err := a.Pacemaker.setProperty(ctx, maintenanceOption, "false"); err != nil {
			return nil, err
		}
	}
	if err := a.Pacemaker.unmark(ctx); err != nil {
		return nil, err
	}
	return a.Pacemaker.query(ctx)
}
