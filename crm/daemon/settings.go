package daemon

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents/systemd"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/language/limits"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// runSettings applies the daemon's own settings: the failure timeout, the heap's budget, the network priorities,
// and the drop-ins of managed units. It runs when the configuration changes, and again when
// removed resources have stopped, so a commit costs at most two reloads of systemd.
func (d *Daemon) runSettings(ctx context.Context) {
	done, removing := int64(-1), 0
	for {
		changed := d.machine.changes.wait()
		s := d.machine.State()
		if s.Config.Version == done && len(s.Removed) != removing {
			d.applyDropIns(ctx, s)
		}
		removing = len(s.Removed)
		if s.Config.Version != done {
			done = s.Config.Version
			d.applyTimeout(s)
			d.applyBudget(s)
			d.applyPriorities(s)
			d.applyDropIns(ctx, s)
			if s.Config.Version > 0 { // before that nothing is known
				d.agents.process.Keep(resourceNames(s.Config.Policy.Resources))
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

func (d *Daemon) applyTimeout(s *state.State) {
	t := time.Duration(s.Config.Cluster.FailureTimeoutMS) * time.Millisecond
	if t <= 0 {
		t = config.NewFailureTimeout
	}
	if err := d.member.SetFailureTimeout(t); err != nil {
		d.log.Error("failure-timeout", "error", err)
	}
}

func (d *Daemon) applyBudget(s *state.State) {
	if d.cfg.Collector != nil {
		d.cfg.Collector.Expect(limits.Of(s.Config.Policy, 0).Resources, len(s.Nodes))
	}
}

// applyPriorities has messages go over the preferred network. A node's links are in the
// order of the networks.
func (d *Daemon) applyPriorities(s *state.State) {
	if err := d.member.SetPriorities(s.Config.Cluster.Priorities); err != nil {
		d.log.Error("priority of the networks", "error", err)
	}
}

// applyDropIns keeps systemd from restarting managed units or stopping them early. That
// includes removed resources that still run.
func (d *Daemon) applyDropIns(ctx context.Context, s *state.State) {
	units := managedUnits(slices.Concat(s.Config.Policy.Resources, s.InForce().Resources))
	if len(units) == 0 && !d.hadUnits {
		return
	}
	d.hadUnits = len(units) > 0
	d.agents.systemd.SetApart(unitsApart(s.Config.Policy))
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	if err := d.agents.systemd.Sync(ctx, units); err != nil {
		d.log.Warn("the managed units' drop-ins could not be written: systemd may restart a unit by itself", "error", err)
		return
	}
	warnings, err := d.agents.systemd.Warnings(ctx, units)
	if err != nil {
		d.log.Debug("nobody can say whether the managed units are started by something else", "error", err)
	}
	for _, w := range warnings {
		d.log.Warn(w)
	}
}

// unitsApart says which units of a configuration may run on different nodes.
func unitsApart(c *policy.Config) systemd.Apart {
	owners := precheck.UnitOwners(c)
	if len(owners) < 2 {
		return nil
	}
	apart := config.Apart(c)
	return func(unit, other string) bool {
		return owners[unit] != "" && owners[other] != "" && apart(owners[unit], owners[other])
	}
}

// resourceNames are the names of all resources, members of groups and clones
// included.
func resourceNames(list []policy.Resource) []string {
	var names []string
	for i := range list {
		names = append(append(names, list[i].ID), resourceNames(list[i].Children)...)
	}
	return names
}

func managedUnits(list []policy.Resource) []string {
	var units []string
	for i := range list {
		if slices.Contains([]string{"systemd", "service", "lsb"}, list[i].Class) { // an init script is a unit, too, where there is systemd
			units = append(units, list[i].Type)
		}
		units = append(units, managedUnits(list[i].Children)...)
	}
	slices.SortFunc(units, strings.Compare)
	return slices.Compact(units)
}
