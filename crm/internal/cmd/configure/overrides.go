package configure

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/callback"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// MaintenanceOption is the cluster option that puts everything into maintenance.
const MaintenanceOption = "maintenance-mode"

// Settings override some attributes of the text. A command that names such an attribute changes the
// setting too. Any other change of the text says which settings override it.

// override is a setting that says something else than the text.
type override struct {
	console.Attribute
	setting string // its value
	written bool   // the text has a value; otherwise the default counts
	verb    string // of 'crm maintenance', 'crm resource' or 'crm node': it does what the text says
	off     bool   // with the verb "maintenance"
}

// command is what a person types to have the text's value count.
func (o override) command() string {
	switch {
	case o.Kind == "options":
		return "crm maintenance off"
	case o.off:
		return "crm resource maintenance " + o.Object + " off"
	}
	return "crm " + o.Kind + " " + o.verb + " " + o.Object
}

func (o override) String() string {
	if o.Kind == "property" {
		return "the value of " + o.Name + " that crm_attribute has set"
	}
	return "the setting " + o.Name + "=" + o.setting + " of " + cmp.Or(o.Object, "the cluster")
}

// AttributesAt is the attribute at a path of 'crm configure set', if a setting can override it.
func AttributesAt(where string) []console.Attribute {
	object, path, _ := strings.Cut(where, ".")
	name := path[strings.LastIndexByte(path, '.')+1:]
	if object == "options" && agentsProperty(path) {
		return []console.Attribute{{Kind: "property", Name: path}}
	}
	switch path {
	case MaintenanceOption:
		if object == "options" {
			return []console.Attribute{{Kind: "options", Name: name}}
		}
	case "meta.target-role", "meta.is-managed", "meta.maintenance":
		return []console.Attribute{{Kind: "resource", Object: object, Name: name}}
	case "attributes.standby", "attributes.maintenance", "standby", "maintenance":
		return []console.Attribute{{Kind: "node", Object: object, Name: name}}
	}
	return nil
}

// attributesOfLine does the same for the lines "property" and "node" of crmsh.
func attributesOfLine(words []string) []console.Attribute {
	if len(words) < 2 || slices.Contains(words, "rule") {
		return nil
	}
	prefix := map[string]string{"property": "options.", "node": words[1] + ".attributes."}[words[0]]
	var named []console.Attribute
	for _, word := range words[1:] {
		if name, _, isPair := strings.Cut(word, "="); isPair && prefix != "" {
			named = append(named, AttributesAt(prefix+name)...)
		}
	}
	return named
}

// listOverrides lists the settings that differ from a text.
func listOverrides(ctx context.Context, a *console.App, set config.Set) ([]override, error) {
	st, err := a.API().State(ctx)
	if err != nil || !st.Settings.Cluster.Maintenance && len(st.Settings.Nodes)+len(st.Settings.Resources)+len(st.Attributes) == 0 {
		return nil, err
	}
	d, err := decode(ctx, a, set)
	if err != nil {
		return nil, err
	}
	var out []override
	for _, id := range mapkeys.Sorted(st.Settings.Resources) {
		if r := state.FindResource(d.Policy, id); r != nil {
			out = append(out, resourceOverrides(r, d.Policy.ResourceDefaults, st.Settings.Resources[id])...)
		}
	}
	for _, name := range mapkeys.Sorted(st.Settings.Nodes) {
		out = append(out, nodeOverrides(d.Policy, name, st.Settings.Nodes[name])...)
	}
	for _, name := range mapkeys.Sorted(st.Attributes) {
		if text := state.Option(d.Policy, name); agentsProperty(name) && text != st.Attributes[name] {
			out = append(out, override{Attribute: console.Attribute{Kind: "property", Name: name}, written: text != ""})
		}
	}
	// The cluster comes last, so that it does not act on settings that are about to change.
	if text := state.Option(d.Policy, MaintenanceOption); st.Settings.Cluster.Maintenance && !policy.IsTrue(text) {
		out = append(out, override{Attribute: console.Attribute{Kind: "options", Name: MaintenanceOption}, setting: "true", written: text != ""})
	}
	return out, nil
}

func resourceOverrides(r *policy.Resource, defaults []policy.NVSet, set state.ResourceSetting) []override {
	var out []override
	for _, s := range [][2]string{{"target-role", set.TargetRole}, {"is-managed", set.Managed}, {"maintenance", set.Maintenance}} {
		name, setting := s[0], s[1]
		text, written := model.Value(r.Meta, name)
		if !written {
			text, _ = model.Value(defaults, name)
		}
		verb, off := verbFor(name, text)
		if was, wasOff := verbFor(name, setting); setting != "" && verb != "" && (verb != was || off != wasOff) {
			out = append(out, override{console.Attribute{Kind: "resource", Object: r.ID, Name: name}, setting, written, verb, off})
		}
	}
	return out
}

// verbFor is the verb of 'crm resource' for the value of a meta-attribute, or "" if there is none.
func verbFor(name, value string) (verb string, off bool) {
	verb, off, err := callback.OperatorVerb(name, value)
	if err != nil {
		return "", false
	}
	return verb, off
}

func nodeOverrides(c *policy.Config, node string, set state.NodeSetting) []override {
	var sets []policy.NVSet
	if i := slices.IndexFunc(c.Nodes, func(n policy.Node) bool { return n.Name == node }); i >= 0 {
		sets = c.Nodes[i].Attributes
	}
	var out []override
	add := func(name string, isSet bool, verb string) {
		if text, written := model.Value(sets, name); isSet && !policy.IsTrue(text) {
			out = append(out, override{Attribute: console.Attribute{Kind: "node", Object: node, Name: name}, setting: "true", written: written, verb: verb})
		}
	}
	add("standby", set.Standby || set.StandbyReboot, "online")
	add("maintenance", set.Maintenance, "ready")
	return out
}

// weighSettings returns the settings that override attributes which were named, and tells of
// those that override other values which the change is about.
func weighSettings(ctx context.Context, a *console.App, c api.Candidate, changes []config.Change, named []console.Attribute) ([]override, error) {
	mentions := func(d state.Document) bool {
		return slices.ContainsFunc([]string{"target-role", "is-managed", "maintenance", "standby"}, func(w string) bool { return strings.Contains(d.Text, w) })
	}
	if len(named) == 0 && !slices.ContainsFunc(c.Documents, mentions) {
		return nil, nil
	}
	all, err := listOverrides(ctx, a, (&api.Configuration{Documents: c.Documents}).Set())
	var giveWay []override
	for _, o := range all {
		touched := slices.ContainsFunc(changes, func(c config.Change) bool { return c.ID == o.Object || o.Kind == "options" && c.Kind == o.Kind })
		switch {
		case slices.Contains(named, o.Attribute):
			giveWay = append(giveWay, o)
		case o.Kind == "property": // agents change these all the time
		case o.written && (touched || len(changes) == 0 || a.Loads):
			a.Note("note: %s overrides the configuration. To use the configured value: %s", o, o.command())
		}
	}
	return giveWay, err
}

// nameInDraft has the commit of the working copy change the settings that override attributes.
// A draft on the cluster keeps only text, so its commit tells of them.
func nameInDraft(ctx context.Context, a *console.App, named []console.Attribute) error {
	if len(named) == 0 || a.Draft.Stored != nil {
		return nil
	}
	a.Draft.Named = append(a.Draft.Named, named...)
	all, err := listOverrides(ctx, a, a.Draft.Set)
	for _, o := range all {
		if slices.Contains(named, o.Attribute) {
			a.Draft.Dirty = true
			a.Note("On commit, %s will be cleared.", o)
		}
	}
	return err
}

// giveWay makes settings say what the text says, with the questions of their own commands.
// If the command has printed a result already, JSON gets no second one.
func giveWay(ctx context.Context, a *console.App, list []override, printed bool) error {
	own := *a
	own.Draft = nil
	for i, o := range list {
		if a.Output == console.JSON && (printed || i > 0) {
			own.Out = io.Discard
		}
		if o.Kind == "property" {
			a.Note("note: %s is cleared", o)
			if _, err := a.API().SetAttribute(ctx, api.Attribute{Name: o.Name}); err != nil {
				return err
			}
			continue
		}
		a.Note("note: %s is cleared, as if you had run: %s", o, o.command())
		var err error
		switch o.Kind {
		case "options":
			err = submit.EndMaintenance(ctx, &own, true)
		case "node":
			err = submit.Node(ctx, &own, o.Object, o.verb, api.NodeRequest{}, false)
		default:
			err = submit.Resources(ctx, &own, []string{o.Object}, o.verb, api.ResourceRequest{Off: o.off}, o.off || o.verb != "start" && o.verb != "unmanage")
		}
		if err != nil {
			return err
		}
	}
	return nil
}
