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
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// ManualRules are all settings of a state, as the status lists them.
func ManualRules(s *state.State, now time.Time) []apitypes.ManualRule {
	b := statusBuilder{state: s, now: now, out: &apitypes.Status{}}
	b.manual()
	for _, resource := range mapkeys.Sorted(s.Settings.Servers) {
		b.out.Manual = append(b.out.Manual, serverSettings(lb.View{State: s, Now: now}, resource)...)
	}
	return b.out.Manual
}

// StoppedAround are the settings that keep a member of a resource stopped, or what it is a member of.
func StoppedAround(st *state.State, r *policy.Resource) []apitypes.ManualRule {
	related := state.Descendants(r)
	for _, outer := range lookup.Relatives(st.Config.Policy, r) {
		related[outer.ID] = true
	}
	b := &statusBuilder{state: st, out: &apitypes.Status{}}
	for _, name := range mapkeys.Sorted(related) {
		if set := st.Settings.Resources[name]; name != r.ID && strings.EqualFold(set.TargetRole, string(policy.RoleStopped)) {
			b.resourceSetting(name, set)
		}
	}
	return slices.DeleteFunc(b.out.Manual, func(m apitypes.ManualRule) bool { return m.ID != "target-role-"+m.Object })
}

// resources is the tree of what is configured, and what still runs though it is
// configured no more.
func (b *statusBuilder) resources() {
	b.placed = map[string][]policy.Placement{}
	for _, p := range b.out.Placement {
		name := state.BaseName(p.Resource)
		b.placed[name] = append(b.placed[name], p)
	}
	configured := map[string]bool{}
	for i := range b.config.Resources {
		r := b.resource(&b.config.Resources[i], configured)
		b.out.Resources = append(b.out.Resources, r)
	}
	agents := map[string]string{}
	for _, p := range b.out.Placement {
		name := state.BaseName(p.Resource)
		if !p.Orphaned || configured[name] || configured[p.Resource] || !lookup.Active(p) {
			continue
		}
		configured[p.Resource] = true
		if len(agents) == 0 {
			agents = render.HistoryAgents(b.state.Status(b.cluster.Leader, b.cluster.Quorum))
		}
		b.out.Resources = append(b.out.Resources, apitypes.Resource{
			ID: p.Resource, Kind: policy.Primitive, Agent: agents[p.Resource], Role: p.Role, Orphaned: true, Instances: []policy.Placement{p},
		})
	}
}

func (b *statusBuilder) resource(c *policy.Resource, configured map[string]bool) apitypes.Resource {
	configured[c.ID] = true
	r := apitypes.Resource{ID: c.ID, Kind: c.Kind, Description: c.Description, Role: policy.RoleStopped}
	if c.Kind == policy.Primitive {
		class, provider, typ := c.Class, c.Provider, c.Type
		if t := template(b.config, c.Template); t != nil {
			class, provider, typ = t.Class, t.Provider, t.Type
		}
		r.Agent = render.Agent(class, provider, typ)
		r.StandsBy = b.decision.StandsBy(c.ID)
		for _, p := range b.placed[c.ID] {
			r.Add(p)
		}
	}
	for i := range c.Children {
		child := b.resource(&c.Children[i], configured)
		r.Role = apitypes.Higher(r.Role, child.Role)
		r.Failed = r.Failed || child.Failed
		r.Unmanaged = r.Unmanaged || child.Unmanaged
		r.Disabled = r.Disabled || child.Disabled
		r.Children = append(r.Children, child)
	}
	for _, x := range b.out.Blocked {
		if state.BaseName(x.Resource) == c.ID {
			for _, why := range x.Reasons {
				r.Blocked = append(r.Blocked, why.Text)
			}
		}
	}
	r.Blocked = slices.Compact(r.Blocked)
	for _, op := range b.out.Pending {
		if state.BaseName(op.Resource) == c.ID && op.Task != policy.TaskMonitor {
			r.Pending = op.Task + " on " + op.Node
		}
	}
	return r
}

func template(c *policy.Config, id string) *policy.Resource {
	for i := range c.Templates {
		if id != "" && c.Templates[i].ID == id {
			return &c.Templates[i]
		}
	}
	return nil
}

// Shape is the configuration without parameters, which may be secret, and
// without what a display does not show.
func Shape(c *policy.Config) *policy.Config {
	return &policy.Config{
		Options: c.Options, ResourceDefaults: c.ResourceDefaults,
		Resources: bare(c.Resources), Templates: bare(c.Templates),
	}
}

func bare(list []policy.Resource) []policy.Resource {
	out := slices.Clone(list)
	for i := range out {
		out[i] = state.Unmarked(out[i]) // nobody has stopped by hand what is being removed
		out[i].Params, out[i].Utilization, out[i].Operations = nil, nil, policy.Operations{}
		out[i].Children = bare(out[i].Children)
	}
	return out
}

// manual lists everything that operators asked for beside the configuration.
func (b *statusBuilder) manual() {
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
			return whose(b.state.Audit, "node "+name, setting, alone, n.By, n.At)
		}
		if n.Standby || n.StandbyReboot {
			text := "node " + name + " is in standby"
			if n.StandbyReboot {
				text += " until it boots"
			}
			by, at := made("standby")
			if n.Quarantine != "" { // the audit names the node that reported the fencing
				text, by = text+", for it was "+n.Quarantine, "holdfast"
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
		case m.Holds:
			text, expires = name+" stays promoted on "+m.Node+", though the scores favour another node", time.Time{}
		}
		b.rule(apitypes.ManualRule{
			Kind: "move", ID: "move-" + name, Object: name, Node: m.Node, Text: text,
			Undo: b.clearing(name, m.Node), Author: m.By, At: lookup.Time(m.At), Expires: expires,
		})
	}
}

func (b *statusBuilder) rule(r apitypes.ManualRule) { b.out.Manual = append(b.out.Manual, r) }

func (b *statusBuilder) resourceSetting(name string, set state.ResourceSetting) {
	made := 0
	for _, value := range []string{set.TargetRole, set.Maintenance, set.Managed} {
		if value != "" {
			made++
		}
	}
	add := func(id, text, undo string) {
		setting := map[string]string{"managed": "is-managed"}[id]
		by, at := whose(b.state.Audit, "resource "+name, cmp.Or(setting, id)+"=", made == 1, set.By, set.At)
		b.rule(apitypes.ManualRule{Kind: "resource", ID: id + "-" + name, Object: name, Text: text, Undo: undo, Author: by, At: at})
	}
	if set.TargetRole != "" {
		text := name + " shall be " + set.TargetRole
		if set.TargetRole == "Stopped" {
			text = name + " is stopped by hand"
		}
		add("target-role", text, b.undo(name, "target-role", set.TargetRole == "Started", "crm resource start "+name))
	}
	switch {
	case policy.IsTrue(set.Maintenance):
		add("maintenance", name+" is in maintenance", "crm resource maintenance "+name+" off")
	case set.Maintenance != "":
		add("maintenance", name+" is kept out of maintenance", "crm resource maintenance "+name+" off")
	}
	switch {
	case policy.IsTrue(set.Managed):
		add("managed", name+" is managed, whatever the configuration says", b.undo(name, "is-managed", true, "crm resource manage "+name))
	case set.Managed != "":
		add("managed", name+" is not managed", "crm resource manage "+name)
	}
}

// undo is the command that takes a setting back. Where a setting keeps something running
// against the word of the configuration, to take it back would end that: there it is the
// configuration that wants to be changed.
func (b *statusBuilder) undo(name, meta string, against bool, command string) string {
	if r := state.FindResource(b.state.Config.Policy, name); against && r != nil {
		for _, other := range slices.Concat([]*policy.Resource{r}, lookup.Relatives(b.state.Config.Policy, r)) {
			if text := lookup.Meta(other, meta); text != "" && (other == r || !policy.IsTrue(text) && text != "Started") {
				return "crm configure unset " + other.ID + ".meta." + meta
			}
		}
	}
	return command
}

// clearing is the command that removes one rule or move, and no other one.
func (b *statusBuilder) clearing(name, node string) string {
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

func (b *statusBuilder) location(r state.ManualRule) {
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

// removing lists what was removed, and marks it where it is active.
func (b *statusBuilder) removing() {
	gone := map[string]bool{}
	for _, r := range b.state.Removed {
		for _, name := range r.Gone {
			gone[name] = true
			if nodes := r.On[name]; len(nodes) > 0 {
				b.out.Removing = append(b.out.Removing, apitypes.Removing{Resource: name, Nodes: nodes, Waits: r.Waits})
			}
		}
	}
	if len(gone) == 0 {
		return
	}
	b.out.Placement = slices.Clone(b.out.Placement)
	for i := range b.out.Placement {
		if p := &b.out.Placement[i]; gone[state.BaseName(p.Resource)] {
			p.Orphaned, p.Disabled = true, false
		}
	}
}

// WaitsFor says for what a configured resource waits that takes the place of a removed
// one, or "".
func WaitsFor(st *state.State, name string) string {
	for _, r := range st.Removed {
		for _, top := range r.Waits {
			if !state.Descendants(state.FindResource(st.Config.Policy, top))[name] {
				continue
			}
			var what []string
			for _, gone := range mapkeys.Sorted(r.On) {
				what = append(what, gone+" on "+strings.Join(r.On[gone], ", "))
			}
			return name + " starts when what was removed has stopped: " + strings.Join(what, "; ")
		}
	}
	return ""
}
