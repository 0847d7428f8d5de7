package daemon

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// foundFaults are written by one goroutine and read by others.
type foundFaults struct{ atomic.Pointer[fault.List] }

func (f *foundFaults) list() fault.List {
	if found := f.Load(); found != nil {
		return *found
	}
	return nil
}

// lacks are the faults for which resources would not start here.
func (d *Daemon) lacks() fault.List {
	out := slices.Concat(d.scans.unfit.list(), d.scans.intruders.writers.list(), d.failedLogins.list())
	for _, f := range d.readiness.faults.list().Of(fault.Lacks...) {
		if !slices.Contains(out, f) { // after a restart the scheduler begins with all that was told
			out = append(out, f)
		}
	}
	return out
}

// atBoot are the faults by which this node would start a resource by itself.
func (d *Daemon) atBoot() fault.List {
	return slices.Concat(d.readiness.faults.list().Of(fault.StartsAtBoot), d.scans.intruders.rival.list())
}

// ownFaults are all that this node finds wrong with itself now, but for single links.
func (d *Daemon) ownFaults(s *state.State) fault.List {
	c, out := d.Cluster(), slices.Concat(d.lacks(), d.atBoot(), d.readiness.faults.list().Of(fault.Hazards...), d.balancing.Faults(), d.scans.strays.faults(fault.Stray), d.scans.asides.faults(fault.MountedAside))
	add := func(code finding.Code, texts ...string) {
		for _, text := range texts {
			if text != "" {
				out = append(out, fault.Fault{Code: code, Text: text})
			}
		}
	}
	add(fault.StateGone, api.Cluster{Self: c.Self, StateGone: c.StateGone}.ForOthers())
	add(fault.NoWatchdog, c.Unwatched...)
	add(fault.TableDamaged, c.Unmended...)
	add(fault.PortClosed, c.ShutOut...)
	add(fault.AlertsLost, c.LostAlerts...)
	add(fault.DiskFull, api.Cluster{Disk: c.Disk}.ForOthers())
	if c.Format >= core.AddressFormat {
		add(fault.AddressMissing, c.AddressFault())
	}
	if c.ClockOffset.Abs() > time.Minute {
		add(fault.ClockWrong, "its clock differs from the cluster's time by more than a minute: check the time synchronization")
	}
	out = slices.Concat(out, c.StoreFaults, d.coordination.certificates.list(), d.ports.unopened.list(), d.metrics.strains(s), d.sbdFaults(d.member.View().Format))
	if d.https != nil && d.member.View().Format >= 10 {
		out = append(out, d.https.ExpiryWarnings(time.Now())...)
	}
	if c.Format >= state.RepairFormat {
		out = append(out, c.Defects...)
	}
	for _, member := range c.BrokenPaths(s, time.Now()) {
		out = append(out, fault.Fault{Code: fault.Unheard, Object: member})
	}
	return out
}

// sbdFaults are the SBD disks that this node has lost. Their code needs log format 10.
func (d *Daemon) sbdFaults(format uint64) (out fault.List) {
	for key, lost := range d.lostDisks.Range {
		if path := key.(string); lost.(bool) && format >= 10 {
			out = append(out, fault.Fault{Code: fault.SBDDiskLost, Object: path, Text: "it cannot read its slot on the SBD disk " + path + ": restore access to the disk"})
		}
	}
	slices.SortFunc(out, func(a, b fault.Fault) int { return cmp.Compare(a.Object, b.Object) })
	return out
}

// publishFaults brings this node's faults to the log, for placement and for the status on every node.
func (d *Daemon) publishFaults(ctx context.Context) {
	d.publish(ctx, func(s *state.State, told fault.List) fault.List {
		if d.readiness.faults.Load() == nil || d.scans.unfit.Load() == nil { // a new daemon has not looked yet, and must not draw resources here meanwhile
			own := d.ownFaults(s)
			kept := told.Of(append([]finding.Code{fault.SecretMissing, fault.CannotStart, fault.StartsAtBoot}, fault.Hazards...)...)
			return slices.Concat(slices.DeleteFunc(kept, func(f fault.Fault) bool { return slices.Contains(own, f) }), own, told.Of(fault.LinkDown))
		}
		return slices.Concat(d.ownFaults(s), told.Of(fault.LinkDown))
	})
}

// publish replaces the faults that the log has of this node.
func (d *Daemon) publish(ctx context.Context, update func(s *state.State, told fault.List) fault.List) {
	d.publishing.Lock() // an older report must not overwrite a newer one
	defer d.publishing.Unlock()
	view, s := d.member.View(), d.machine.State()
	me := s.Nodes[d.name]
	if !view.Quorum || me == nil || me.Phase != state.PhaseMember {
		d.stall.end() // the status tells of these
		return
	}
	due := s.ReportFaults(d.name, update(s, me.Faults()), view.Format)
	if len(due) == 0 && d.stall.suspected() { // only a proposal shows that a stall is over; this one changes nothing
		due = append(due, state.Command{SetAttribute: &state.SetAttribute{Node: d.name, Name: "holdfast-stall", Delete: true}})
	}
	for _, cmd := range due {
		if err := d.proposeOnce(ctx, cmd); err != nil {
			d.log.Debug("cannot record this node's faults in the cluster log", "error", err)
		}
	}
}

// linkGrace is the time between two looks at the links. Those of a member that dies or returns do not
// change at the same instant, so only what two looks agree on is reported.
const linkGrace = 500 * time.Millisecond

// runLinkFaults brings the loss and the return of single links into the log, for the history.
func (d *Daemon) runLinkFaults(ctx context.Context) {
	tick := time.NewTicker(linkGrace)
	defer tick.Stop()
	var last fault.List
	for notify.Wait(ctx, tick.C) == nil {
		view, me := d.member.View(), d.machine.State().Nodes[d.name]
		if !view.Quorum || me == nil || me.Phase != state.PhaseMember {
			continue
		}
		told := me.Faults().Of(fault.LinkDown)
		if len(told) > 0 || slices.ContainsFunc(view.Members, func(m core.MemberView) bool { return len(m.Addresses) > 1 }) {
			tick.Reset(linkGrace)
		} else { // no single link can fail until a second one is configured
			tick.Reset(10 * linkGrace)
		}
		down := linksDown(view, told)
		if !slices.Equal(down, told) && slices.Equal(down, last) {
			d.publish(ctx, func(_ *state.State, all fault.List) fault.List {
				return append(slices.DeleteFunc(slices.Clone(all), func(f fault.Fault) bool { return f.Code == fault.LinkDown }), down...)
			})
		}
		last = down
	}
}

// linksDown returns the links that are down. Silence on all links says nothing of any one, so what was told of those stands.
func linksDown(v core.View, told fault.List) fault.List {
	down := slices.Clone(told)
	for _, m := range v.Members {
		heard := false
		for _, l := range m.Links {
			heard = heard || l.Up
		}
		if m.Name == v.SelfName || !heard {
			continue
		}
		for i := range core.MaxLinks { // a removed link is no longer down
			link := fault.Fault{Code: fault.LinkDown, Object: history.LinkTo(i, m.Name)}
			if down = slices.DeleteFunc(down, func(f fault.Fault) bool { return f == link }); i < len(m.Links) && !m.Links[i].Up {
				down = append(down, link)
			}
		}
	}
	slices.SortFunc(down, func(a, b fault.Fault) int { return cmp.Compare(a.Object, b.Object) })
	return down
}
