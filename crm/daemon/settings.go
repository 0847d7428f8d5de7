package daemon

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents/process"
	"github.com/holdfast-ha/holdfast/agents/systemd"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/language/limits"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/node/gctune"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/membership"
	"github.com/holdfast-ha/holdfast/policy"
)

// settingsService applies the cluster's settings to this node.
type settingsService struct {
	local.Node
	member    *membership.Member
	collector *gctune.Pacer
	systemd   *systemd.Agent
	process   *process.Agent

	hadUnits bool
}

// run applies the daemon's own settings: the failure timeout, the heap's budget, the network priorities,
// and the drop-ins of managed units. It runs when the configuration changes, and again when
// removed resources have stopped, so a commit costs at most two reloads of systemd.
func (s *settingsService) run(ctx context.Context) {
	done, removing := int64(-1), 0
	for {
		changed := s.Machine.Changed()
		st := s.Machine.State()
		if st.Config.Version == done && len(st.Removed) != removing {
			s.applyDropIns(ctx, st)
		}
		removing = len(st.Removed)
		if st.Config.Version != done {
			done = st.Config.Version
			s.applyTimeout(st)
			s.applyBudget(st)
			s.applyPriorities(st)
			s.applyDropIns(ctx, st)
			if st.Config.Version > 0 { // before that nothing is known
				s.process.Keep(resourceNames(st.Config.Policy.Resources))
			}
		}
		if notify.Wait(ctx, changed) != nil {
			return
		}
	}
}

func (s *settingsService) applyTimeout(st *state.State) {
	t := time.Duration(st.Config.Cluster.FailureTimeoutMS) * time.Millisecond
	if t <= 0 {
		t = config.NewFailureTimeout
	}
	if err := s.member.SetFailureTimeout(t); err != nil {
		s.Log.Error("failure-timeout", "error", err)
	}
}

func (s *settingsService) applyBudget(st *state.State) {
	if s.collector != nil {
		s.collector.Expect(limits.Of(st.Config.Policy, 0).Resources, len(st.Nodes))
	}
}

// applyPriorities has messages go over the preferred network. A node's links are in the
// order of the networks.
func (s *settingsService) applyPriorities(st *state.State) {
	if err := s.member.SetPriorities(st.Config.Cluster.Priorities); err != nil {
		s.Log.Error("cannot set the network priorities", "error", err)
	}
}

// applyDropIns keeps systemd from restarting managed units or stopping them early. That
// includes removed resources that still run.
func (s *settingsService) applyDropIns(ctx context.Context, st *state.State) {
	units := managedUnits(slices.Concat(st.Config.Policy.Resources, st.InForce().Resources))
	if len(units) == 0 && !s.hadUnits {
		return
	}
	s.hadUnits = len(units) > 0
	s.systemd.SetApart(unitsApart(st.Config.Policy))
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute) // a daemon-reload may take 90 s
	defer cancel()
	if err := s.systemd.Sync(ctx, units); err != nil {
		s.Log.Warn("the managed units' drop-ins could not be written: systemd may restart a unit by itself", "error", err)
		return
	}
	warnings, err := s.systemd.Warnings(ctx, units)
	if err != nil {
		s.Log.Debug("cannot check whether the managed units are also started outside the cluster", "error", err)
	}
	for _, w := range warnings {
		s.Log.Warn(w)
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
	for r := range static.All(list) {
		names = append(names, r.ID)
	}
	return names
}

func managedUnits(list []policy.Resource) []string {
	var units []string
	for r := range static.All(list) {
		if slices.Contains([]string{"systemd", "service", "lsb"}, r.Class) { // an init script is a unit, too, where there is systemd
			units = append(units, r.Type)
		}
	}
	slices.SortFunc(units, strings.Compare)
	return slices.Compact(units)
}
