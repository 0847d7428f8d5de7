package health

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbhealth"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// ManualRules are all settings of a state, as the status lists them.
func ManualRules(s *state.State, now time.Time) []apitypes.ManualRule {
	b := &report.Builder{State: s, Now: now, Out: &apitypes.Status{}}
	listSettings(b)
	for _, resource := range mapkeys.Sorted(s.Settings.Servers) {
		b.Out.Manual = append(b.Out.Manual, lbhealth.ServerSettings(lb.View{State: s, Now: now}, resource)...)
	}
	return b.Out.Manual
}

// StoppedAround are the settings that stop a resource's members, or the group or clone that it is in.
func StoppedAround(st *state.State, r *policy.Resource) []apitypes.ManualRule {
	related := state.Descendants(r)
	for _, outer := range lookup.Relatives(st.Config.Policy, r) {
		related[outer.ID] = true
	}
	b := &report.Builder{State: st, Out: &apitypes.Status{}}
	for _, name := range mapkeys.Sorted(related) {
		if set := st.Settings.Resources[name]; name != r.ID && strings.EqualFold(set.TargetRole, string(policy.RoleStopped)) {
			resourceSetting(b, name, set)
		}
	}
	return slices.DeleteFunc(b.Out.Manual, func(m apitypes.ManualRule) bool { return m.ID != "target-role-"+m.Object })
}

// listSettings lists everything that operators asked for beside the configuration.
func listSettings(b *report.Builder) {
	set := b.State.Settings
	if c := set.Cluster; c.Maintenance {
		rule(b, apitypes.ManualRule{
			Kind: "cluster", ID: "maintenance", Text: "the cluster is in maintenance: nothing is started, stopped, watched, recovered or fenced",
			Undo: "crm maintenance off", Author: c.By, At: lookup.Time(c.At),
		})
	}
	for _, name := range mapkeys.Sorted(set.Nodes) {
		n := set.Nodes[name]
		made := func(setting string) (string, time.Time) {
			alone := !n.Maintenance || !n.Standby && !n.StandbyReboot
			return author(b, name, "", setting, alone, n.By, n.At)
		}
		if n.Standby || n.StandbyReboot {
			text := "node " + name + " is in standby"
			if n.StandbyReboot {
				text += " until it boots"
			}
			by, at := made("standby")
			if n.Quarantine != "" { // the audit names the node that reported the fencing
				text, by = text+", because it was "+n.Quarantine, "holdfast"
			}
			rule(b, apitypes.ManualRule{Kind: "node", ID: "standby-" + name, Object: name, Text: text, Undo: "crm node online " + name, Author: by, At: at})
		}
		if n.Maintenance {
			by, at := made("maintenance")
			rule(b, apitypes.ManualRule{
				Kind: "node", ID: "maintenance-" + name, Object: name, Text: "node " + name + " is in maintenance: nothing is started, stopped or recovered there",
				Undo: "crm node ready " + name, Author: by, At: at,
			})
		}
	}
	for _, name := range mapkeys.Sorted(set.Resources) {
		resourceSetting(b, name, set.Resources[name])
	}
	for _, r := range set.Rules {
		location(b, r)
	}
	for _, name := range mapkeys.Sorted(set.Moves) {
		m := set.Moves[name]
		text, expires := name+" is moving to "+m.Node, time.Unix(m.Until, 0).UTC()
		switch {
		case m.Returns:
			text = name + " restarts, and is promoted on " + m.Node + " again"
		case m.Holds && !lookup.Promotable(b.State.Config.Policy, name):
			text, expires = name+" was moved to "+m.Node+", and is excluded from rebalancing", time.Time{}
		case m.Holds:
			text, expires = name+" stays promoted on "+m.Node+", though the scores favour another node", time.Time{}
		}
		rule(b, apitypes.ManualRule{
			Kind: "move", ID: "move-" + name, Object: name, Node: m.Node, Text: text,
			Undo: clearing(b, name, m.Node), Author: m.By, At: lookup.Time(m.At), Expires: expires,
		})
	}
}

func rule(b *report.Builder, r apitypes.ManualRule) { b.Out.Manual = append(b.Out.Manual, r) }

func resourceSetting(b *report.Builder, name string, set state.ResourceSetting) {
	values := []string{set.TargetRole, set.Maintenance, set.Managed}
	made := lists.Count(values, func(value string) bool { return value != "" })
	add := func(id, text, undo string) {
		setting := map[string]string{"managed": "is-managed"}[id]
		by, at := author(b, "", name, cmp.Or(setting, id), made == 1, set.By, set.At)
		rule(b, apitypes.ManualRule{Kind: "resource", ID: id + "-" + name, Object: name, Text: text, Undo: undo, Author: by, At: at})
	}
	if set.TargetRole != "" {
		text := name + " has the target role " + set.TargetRole
		if set.TargetRole == "Stopped" {
			text = name + " was stopped manually"
		}
		add("target-role", text, undo(b, name, "target-role", set.TargetRole == "Started", "crm resource start "+name))
	}
	switch {
	case policy.IsTrue(set.Maintenance):
		add("maintenance", name+" is in maintenance", "crm resource maintenance "+name+" off")
	case set.Maintenance != "":
		add("maintenance", name+" has maintenance explicitly turned off", "crm resource maintenance "+name+" off")
	}
	switch {
	case policy.IsTrue(set.Managed):
		add("managed", name+" is managed, overriding the configuration", undo(b, name, "is-managed", true, "crm resource manage "+name))
	case set.Managed != "":
		add("managed", name+" is not managed", "crm resource manage "+name)
	}
}

// undo is the command that takes a setting back. If the setting keeps a resource running against the configuration,
// taking it back would stop the resource, so the command changes the configuration instead.
func undo(b *report.Builder, name, meta string, against bool, command string) string {
	if r := state.FindResource(b.State.Config.Policy, name); against && r != nil {
		for _, other := range slices.Concat([]*policy.Resource{r}, lookup.Relatives(b.State.Config.Policy, r)) {
			if text := static.Lookup(other.Meta, meta).Any(); text != "" && (other == r || !policy.IsTrue(text) && text != "Started") {
				return "crm configure unset " + other.ID + ".meta." + meta
			}
		}
	}
	return command
}

// clearing is the command that removes exactly one rule or move.
func clearing(b *report.Builder, name, node string) string {
	count := lists.Count(b.State.Settings.Rules, func(r state.ManualRule) bool { return r.Resource == name })
	if _, moving := b.State.Settings.Moves[name]; moving {
		count++
	}
	if count > 1 {
		return "crm resource clear " + name + " --node " + node
	}
	return "crm resource clear " + name
}

func location(b *report.Builder, r state.ManualRule) {
	m := apitypes.ManualRule{
		Kind: "prefer", ID: r.ID, Object: r.Resource, Node: r.Node, Text: r.Resource + " prefers " + r.Node + " (" + r.Score + ")",
		Undo: clearing(b, r.Resource, r.Node), Author: r.By, At: lookup.Time(r.At),
	}
	if strings.HasPrefix(r.Score, "-") {
		m.Kind, m.Text = "ban", r.Resource+" may not run on "+r.Node
		if n, err := strconv.Atoi(r.Score); err == nil {
			m.Text = r.Resource + " avoids " + r.Node + " (" + strconv.Itoa(n) + ")"
		}
	}
	if r.Expires > 0 {
		m.Expires = time.Unix(r.Expires, 0).UTC()
		if !b.Now.Before(m.Expires) {
			return // over: it does nothing any more
		}
	}
	rule(b, m)
}

// author is who made one setting of a node or a resource, and when. The state keeps only the last change of any of an
// object's settings (by, at), so the audit comes first. That change counts only if it cannot have been about another setting.
func author(b *report.Builder, node, resource, setting string, alone bool, by string, at int64) (string, time.Time) {
	switch last, found, others := b.State.LastSet(node, resource, setting); {
	case found:
		return last.By, lookup.Time(last.At)
	case alone && !others:
		return by, lookup.Time(at)
	}
	return "", time.Time{}
}
