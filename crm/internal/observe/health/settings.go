package health

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// ManualRules are all settings of a state, as the status lists them.
func ManualRules(s *state.State, now time.Time) []apitypes.ManualRule {
	b := builder{state: s, now: now, out: &apitypes.Status{}}
	b.listSettings()
	for _, resource := range mapkeys.Sorted(s.Settings.Servers) {
		b.out.Manual = append(b.out.Manual, serverSettings(lb.View{State: s, Now: now}, resource)...)
	}
	return b.out.Manual
}

// StoppedAround are the settings that stop a resource's members, or the group or clone that it is in.
func StoppedAround(st *state.State, r *policy.Resource) []apitypes.ManualRule {
	related := state.Descendants(r)
	for _, outer := range lookup.Relatives(st.Config.Policy, r) {
		related[outer.ID] = true
	}
	b := &builder{state: st, out: &apitypes.Status{}}
	for _, name := range mapkeys.Sorted(related) {
		if set := st.Settings.Resources[name]; name != r.ID && strings.EqualFold(set.TargetRole, string(policy.RoleStopped)) {
			b.resourceSetting(name, set)
		}
	}
	return slices.DeleteFunc(b.out.Manual, func(m apitypes.ManualRule) bool { return m.ID != "target-role-"+m.Object })
}

// listSettings lists everything that operators asked for beside the configuration.
func (b *builder) listSettings() {
	set := b.state.Settings
	if c := set.Cluster; c.Maintenance {
		b.rule(apitypes.ManualRule{
			Kind: "cluster", ID: "maintenance", Text: "the cluster is in maintenance: nothing is started, stopped, watched, recovered or fenced",
			Undo: "crm maintenance off", Author: c.By, At: lookup.Time(c.At),
		})
	}
	for _, name := range mapkeys.Sorted(set.Nodes) {
		n := set.Nodes[name]
		made := func(setting string) (string, time.Time) {
			alone := !n.Maintenance || !n.Standby && !n.StandbyReboot
			return b.author(name, "", setting, alone, n.By, n.At)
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
			b.rule(apitypes.ManualRule{Kind: "node", ID: "standby-" + name, Object: name, Text: text, Undo: "crm node online " + name, Author: by, At: at})
		}
		if n.Maintenance {
			by, at := made("maintenance")
			b.rule(apitypes.ManualRule{
				Kind: "node", ID: "maintenance-" + name, Object: name, Text: "node " + name + " is in maintenance: nothing is started, stopped or recovered there",
				Undo: "crm node ready " + name, Author: by, At: at,
			})
		}
	}
	for _, name := range mapkeys.Sorted(set.Resources) {
		b.resourceSetting(name, set.Resources[name])
	}
	for _, r := range set.Rules {
		b.location(r)
	}
	for _, name := range mapkeys.Sorted(set.Moves) {
		m := set.Moves[name]
		text, expires := name+" is moving to "+m.Node, time.Unix(m.Until, 0).UTC()
		switch {
		case m.Returns:
			text = name + " restarts, and is promoted on " + m.Node + " again"
		case m.Holds && !lookup.Promotable(b.state.Config.Policy, name):
			text, expires = name+" was moved to "+m.Node+", and is excluded from rebalancing", time.Time{}
		case m.Holds:
			text, expires = name+" stays promoted on "+m.Node+", though the scores favour another node", time.Time{}
		}
		b.rule(apitypes.ManualRule{
			Kind: "move", ID: "move-" + name, Object: name, Node: m.Node, Text: text,
			Undo: b.clearing(name, m.Node), Author: m.By, At: lookup.Time(m.At), Expires: expires,
		})
	}
}

func (b *builder) rule(r apitypes.ManualRule) { b.out.Manual = append(b.out.Manual, r) }

func (b *builder) resourceSetting(name string, set state.ResourceSetting) {
	made := 0
	for _, value := range []string{set.TargetRole, set.Maintenance, set.Managed} {
		if value != "" {
			made++
		}
	}
	add := func(id, text, undo string) {
		setting := map[string]string{"managed": "is-managed"}[id]
		by, at := b.author("", name, cmp.Or(setting, id), made == 1, set.By, set.At)
		b.rule(apitypes.ManualRule{Kind: "resource", ID: id + "-" + name, Object: name, Text: text, Undo: undo, Author: by, At: at})
	}
	if set.TargetRole != "" {
		text := name + " has the target role " + set.TargetRole
		if set.TargetRole == "Stopped" {
			text = name + " was stopped manually"
		}
		add("target-role", text, b.undo(name, "target-role", set.TargetRole == "Started", "crm resource start "+name))
	}
	switch {
	case policy.IsTrue(set.Maintenance):
		add("maintenance", name+" is in maintenance", "crm resource maintenance "+name+" off")
	case set.Maintenance != "":
		add("maintenance", name+" has maintenance explicitly turned off", "crm resource maintenance "+name+" off")
	}
	switch {
	case policy.IsTrue(set.Managed):
		add("managed", name+" is managed, overriding the configuration", b.undo(name, "is-managed", true, "crm resource manage "+name))
	case set.Managed != "":
		add("managed", name+" is not managed", "crm resource manage "+name)
	}
}

// undo is the command that takes a setting back. If the setting keeps a resource running against the configuration,
// taking it back would stop the resource, so the command changes the configuration instead.
func (b *builder) undo(name, meta string, against bool, command string) string {
	if r := state.FindResource(b.state.Config.Policy, name); against && r != nil {
		for _, other := range slices.Concat([]*policy.Resource{r}, lookup.Relatives(b.state.Config.Policy, r)) {
			if text := lookup.Meta(other, meta); text != "" && (other == r || !policy.IsTrue(text) && text != "Started") {
				return "crm configure unset " + other.ID + ".meta." + meta
			}
		}
	}
	return command
}

// clearing is the command that removes exactly one rule or move.
func (b *builder) clearing(name, node string) string {
	count := 0
	for _, r := range b.state.Settings.Rules {
		if r.Resource == name {
			count++
		}
	}
	if _, moving := b.state.Settings.Moves[name]; moving {
		count++
	}
	if count > 1 {
		return "crm resource clear " + name + " --node " + node
	}
	return "crm resource clear " + name
}

func (b *builder) location(r state.ManualRule) {
	m := apitypes.ManualRule{
		Kind: "prefer", ID: r.ID, Object: r.Resource, Node: r.Node, Text: r.Resource + " prefers " + r.Node + " (" + r.Score + ")",
		Undo: b.clearing(r.Resource, r.Node), Author: r.By, At: lookup.Time(r.At),
	}
	if strings.HasPrefix(r.Score, "-") {
		m.Kind, m.Text = "ban", r.Resource+" may not run on "+r.Node
		if n, err := strconv.Atoi(r.Score); err == nil {
			m.Text = r.Resource + " avoids " + r.Node + " (" + strconv.Itoa(n) + ")"
		}
	}
	if r.Expires > 0 {
		m.Expires = time.Unix(r.Expires, 0).UTC()
		if !b.now.Before(m.Expires) {
			return // over: it does nothing any more
		}
	}
	b.rule(m)
}

// author is who made one setting of a node or a resource, and when. The state keeps only the last change of any of an
// object's settings (by, at), so the audit comes first. That change counts only if it cannot have been about another setting.
func (b *builder) author(node, resource, setting string, alone bool, by string, at int64) (string, time.Time) {
	switch last, found, others := b.state.LastSet(node, resource, setting); {
	case found:
		return last.By, lookup.Time(last.At)
	case alone && !others:
		return by, lookup.Time(at)
	}
	return "", time.Time{}
}
