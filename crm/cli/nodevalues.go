package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config/hclformat"
	"github.com/holdfast-ha/holdfast/crm/internal/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// newNodeValue is "node attribute", "node utilization" or "node status-attr".
func newNodeValue(app *App, word string) *cobra.Command {
	const edits = "A change edits the node's block in the configuration."
	about := map[string]struct{ kind, what, effect, example string }{
		"attribute":   {"attributes", "a permanent attribute", edits, "rack a"},
		"utilization": {"utilization", "a capacity", edits, "memory 65536"},
		"status-attr": {"", "a transient attribute", "It is no part of the configuration, and does not survive a reboot.", "pingd 100"},
	}[word]
	which := func(v namedValue) api.Attribute {
		return api.Attribute{Node: v.Object, Name: v.Name, Lasting: word == "attribute", Utilization: word == "utilization"}
	}
	get := func(ctx context.Context, v namedValue) (*string, error) {
		if on := "on"; app.switchedOn(ctx, word, v) {
			return &on, nil
		}
		return app.attributeValue(ctx, which(v))
	}
	change := func(ctx context.Context, v namedValue) error {
		if err := app.knownNode(ctx, v.Object); err != nil {
			return err
		}
		if about.kind == "" {
			return app.setTransient(ctx, v)
		}
		if err := app.editValue(ctx, about.kind, v, "node "+hclformat.Quote(v.Object)+" {\n}\n"); err != nil {
			return err
		}
		if err := app.dropOverride(ctx, which(v), v.Value); err != nil && codeOf(err) != ExitNoSuchObject { // it may not have joined yet
			return err
		}
		return nil
	}
	return app.valueCommand(&cobra.Command{
		Use:     word + " NODE",
		Short:   "Show, set or delete " + about.what + " of a node",
		Long:    "Show, set or delete " + about.what + " of a node. " + about.effect + "\n\"show\" exits with 105 if the value is not set.",
		Example: fmt.Sprintf("  crm node %s n1 set %s\n  crm node %[1]s n1 show %[3]s", word, about.example, strings.Fields(about.example)[0]),
		ValidArgsFunction: completeVerb(app.completeNodes, func(cmd *cobra.Command, node string) []string {
			return pairNames(app.nodeSets(cmd.Context(), node, about.kind))
		}),
	}, get, change)
}

// switchedOn reports whether "node standby" or "node maintenance" has set what the attribute of
// that name stands for. A standby until the next boot is also a transient attribute.
func (a *App) switchedOn(ctx context.Context, word string, v namedValue) bool {
	if word == "utilization" || v.Name != "standby" && v.Name != "maintenance" {
		return false
	}
	st, err := a.API().StateAsAllowed(ctx)
	if err != nil {
		return false // the command's own request reports it
	}
	set := st.Settings.Nodes[v.Object]
	if v.Name == "maintenance" {
		return set.Maintenance && word == "attribute"
	}
	return set.StandbyReboot || set.Standby && word == "attribute"
}

func (a *App) setTransient(ctx context.Context, v namedValue) error {
	c, err := a.API().SetAttribute(ctx, api.Attribute{Node: v.Object, Name: v.Name, Value: v.Value})
	if err != nil {
		return err
	}
	return a.changed(ctx, c)
}

// nodeSets are the configured sets of a node, or nil if they cannot be had.
func (a *App) nodeSets(ctx context.Context, node, kind string) []policy.NVSet {
	d, err := a.presentDecoded(ctx)
	if err != nil {
		return nil
	}
	for _, n := range d.Policy.Nodes {
		if n.Name == node {
			return map[string][]policy.NVSet{"attributes": n.Attributes, "utilization": n.Utilization}[kind]
		}
	}
	return nil
}

// heldByAttribute fails if "online" or "ready" has had no effect, because a node has
// the attribute standby or maintenance, as imported configurations often do.
func (a *App) heldByAttribute(ctx context.Context, nodes []string, verb string) error {
	name := map[string]string{"online": "standby", "ready": "maintenance"}[verb]
	if name == "" {
		return nil
	}
	for _, node := range nodes {
		// The change is made: a lookup that fails must not make it look refused.
		if value, _ := a.attributeValue(ctx, api.Attribute{Node: node, Name: name, Lasting: true}); value == nil || !model.IsTrue(*value) {
			continue
		}
		where := ""
		for _, s := range a.nodeSets(ctx, node, "attributes") {
			if i := slices.IndexFunc(s.Pairs, func(p policy.Pair) bool { return p.Name == name }); i >= 0 {
				where = " at " + s.Pairs[i].Pos.String()
			}
		}
		return exitf(ExitFailure, "%s stays in %s because of its attribute%s; to remove that: crm node attribute %[1]s delete %[2]s", node, name, where)
	}
	return nil
}
