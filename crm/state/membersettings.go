package state

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/policy"
)

// ResourceSettings are the settings by resource, with those that members get from their group
// or clone. In the engine a member's own meta-attribute wins over its group's, so without these
// a stop of the group would leave a member with target-role = "Started" running.
//
// Only what holds a resource back is passed on, so a start or manage of the group leaves a member
// as its own text or setting has it. Between two settings the one that holds back more wins.
func (s *State) ResourceSettings() map[string]ResourceSetting {
	if len(s.Settings.Resources) == 0 {
		return nil
	}
	view, all := static.Read(s.Config.Policy), maps.Clone(s.Settings.Resources)
	alone := map[string]ResourceSetting{} // what is left alone, by its own setting or an outer one
	var walk func(list []policy.Resource, outer ResourceSetting)
	walk = func(list []policy.Resource, outer ResourceSetting) {
		for i := range list {
			r := &list[i]
			own := all[r.ID]
			inner := own.within(outer)
			if policy.IsTrue(inner.Maintenance) || policy.IsFalse(inner.Managed) {
				alone[r.ID] = ResourceSetting{Maintenance: inner.Maintenance, Managed: inner.Managed}
			}
			if outer != (ResourceSetting{}) {
				// The engine passes on by itself what the member says nothing about.
				take := func(name string, to *string, value string) {
					if value != "" && (*to != "" || maySet(r, name)) {
						*to = value
					}
				}
				if own.TargetRole != "" || inner.TargetRole == "Stopped" || !stoppedByText(view, r) {
					take("target-role", &own.TargetRole, inner.TargetRole) // a demotion starts nothing
				}
				take("is-managed", &own.Managed, inner.Managed)
				take("maintenance", &own.Maintenance, inner.Maintenance)
				if own != (ResourceSetting{}) {
					all[r.ID] = own
				}
			}
			walk(r.Children, inner)
		}
	}
	walk(s.Config.Policy.Resources, ResourceSetting{})
	s.leaveBalancersAlone(all, alone)
	return all
}

// leaveBalancersAlone passes maintenance and "unmanage" on to the virtual servers that must run with a resource. A standby
// would otherwise end the balancing under an address that stays. One setting holds both, so both are released in one step.
func (s *State) leaveBalancersAlone(all, alone map[string]ResourceSetting) {
	if len(alone) == 0 {
		return
	}
	for _, tie := range tree.Ties(s.Config.Policy) {
		if outer, held := alone[tie.With]; held && tie.Mandatory && !tie.Apart {
			if r := tree.FindResource(s.Config.Policy, tie.Resource); r != nil && balances.of(r.Class, r.Type) {
				all[r.ID] = all[r.ID].within(outer)
			}
		}
	}
}

// within is what holds a member back, of its own setting and that of its group or clone.
func (own ResourceSetting) within(outer ResourceSetting) ResourceSetting {
	pick := func(own, outer string, holdBack ...string) string {
		for _, word := range holdBack {
			if strings.EqualFold(own, word) || strings.EqualFold(outer, word) {
				return word
			}
		}
		return ""
	}
	return ResourceSetting{
		TargetRole:  pick(own.TargetRole, outer.TargetRole, "Stopped", "Unpromoted"),
		Managed:     pick(own.Managed, outer.Managed, "false"),
		Maintenance: pick(own.Maintenance, outer.Maintenance, "true"),
	}
}

// StoppedByText reports whether a resource's own text or its template has target-role = "Stopped", be it under a rule.
func StoppedByText(c *policy.Config, r *policy.Resource) bool {
	return stoppedByText(static.Read(c), r)
}

func stoppedByText(view *static.View, r *policy.Resource) bool {
	return view.OwnMeta(r, "target-role").MayBe("Stopped")
}

// maySet reports whether a resource's text may give it a meta-attribute: by itself, by a
// reference or by its template.
func maySet(r *policy.Resource, name string) bool {
	refers := slices.ContainsFunc(r.Meta, func(set policy.NVSet) bool { return set.IDRef != "" })
	return r.Template != "" || refers || len(static.Written(r.Meta, name)) > 0
}
