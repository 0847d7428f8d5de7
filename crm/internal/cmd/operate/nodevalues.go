package operate

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config/hclformat"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// newNodeValue is "node attribute", "node utilization" or "node status-attr".
func newNodeValue(app *console.App, word string) *cobra.Command {
	const edits = "Setting or deleting a value changes the node's block in the configuration."
	about := map[string]struct{ kind, what, effect, example string }{
		"attribute":   {"attributes", "a permanent attribute", edits, "rack a"},
		"utilization": {"utilization", "a capacity", edits, "memory 65536"},
		"status-attr": {"", "a transient attribute", "The attribute is not part of the configuration, and does not survive a reboot.", "pingd 100"},
	}[word]
	which := func(v configure.NamedValue) api.Attribute {
		return api.Attribute{Node: v.Object, Name: v.Name, Lasting: word == "attribute", Utilization: word == "utilization"}
	}
	get := func(ctx context.Context, v configure.NamedValue) (*string, error) {
		if on := "on"; switchedOn(ctx, app, word, v) {
			return &on, nil
		}
		return attributeValue(ctx, app, which(v))
	}
	change := func(ctx context.Context, v configure.NamedValue) error {
		if err := console.KnownNode(ctx, app, v.Object); err != nil {
			return err
		}
		if about.kind == "" {
			return setTransient(ctx, app, v)
		}
		if err := editValue(ctx, app, about.kind, v, "node "+hclformat.Quote(v.Object)+" {\n}\n"); err != nil {
			return err
		}
		if err := dropOverride(ctx, app, which(v), v.Value); err != nil && exit.CodeOf(err) != exit.NoSuchObject { // it may not have joined yet
			return err
		}
		return nil
	}
	return valueCommand(app, &cobra.Command{
		Use:     word + " NODE",
		Short:   "Show, set or delete " + about.what + " of a node",
		Long:    "Show, set or delete " + about.what + " of a node. " + about.effect + "\n\"show\" exits with 105 if the value is not set.",
		Example: fmt.Sprintf("  crm node %s n1 set %s\n  crm node %[1]s n1 show %[3]s", word, about.example, strings.Fields(about.example)[0]),
		ValidArgsFunction: completeVerb(app.CompleteNodes, func(cmd *cobra.Command, node string) []string {
			return pairNames(nodeSets(cmd.Context(), app, node, about.kind))
		}),
	}, get, change)
}

// switchedOn reports whether "node standby" or "node maintenance" has set what the attribute of
// that name stands for. A standby until the next boot is also a transient attribute.
func switchedOn(ctx context.Context, a *console.App, word string, v configure.NamedValue) bool {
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

func setTransient(ctx context.Context, a *console.App, v configure.NamedValue) error {
	c, err := a.API().SetAttribute(ctx, api.Attribute{Node: v.Object, Name: v.Name, Value: v.Value})
	if err != nil {
		return err
	}
	return submit.Follow(ctx, a, c)
}

// nodeSets are the configured sets of a node, or nil if they cannot be had.
func nodeSets(ctx context.Context, a *console.App, node, kind string) []policy.NVSet {
	c, err := configure.Outline(ctx, a)
	if err != nil {
		return nil
	}
	for _, n := range c.Nodes {
		if n.Name == node {
			return map[string][]policy.NVSet{"attributes": n.Attributes, "utilization": n.Utilization}[kind]
		}
	}
	return nil
}

// dropHoldingAttribute does "online" or "ready" for nodes that have the attribute standby or
// maintenance, as imported configurations often do. It returns the nodes that still need the verb.
func dropHoldingAttribute(ctx context.Context, a *console.App, nodes []string, verb string) ([]string, error) {
	name := map[string]string{"online": "standby", "ready": "maintenance"}[verb]
	has := func(node string) bool {
		value, _ := attributeValue(ctx, a, api.Attribute{Node: node, Name: name, Lasting: true}) // the verb reports what is wrong
		return value != nil && policy.IsTrue(*value)
	}
	if name == "" || !slices.ContainsFunc(nodes, has) {
		return nodes, nil
	}
	for _, node := range nodes {
		if err := console.KnownNode(ctx, a, node); err != nil {
			return nil, err
		}
	}
	own := *a
	own.Yes = a.Yes || verb == "online" // which asks nothing
	var rest []string
	for i, node := range nodes {
		if !has(node) {
			rest = append(rest, node)
			continue
		}
		if own.Out = a.Out; a.Output == console.JSON && len(rest)+len(nodes[i+1:]) > 0 { // there is only one result
			own.Out = io.Discard
		}
		if _, written := model.Value(nodeSets(ctx, a, node, "attributes"), name); !written {
			rest = append(rest, node)
		} else if err := editValue(ctx, &own, "attributes", configure.NamedValue{Object: node, Name: name}, ""); err != nil { // it ends a setting too
			return nil, err
		} else {
			a.Note("note: the attribute %s of %s is removed from the configuration; remove it from your files too, or the next apply will restore it", name, node)
		}
		if err := dropOverride(ctx, a, api.Attribute{Node: node, Name: name, Lasting: true}, nil); err != nil && exit.CodeOf(err) != exit.NoSuchObject {
			return nil, err
		}
		if has(node) {
			return nil, exit.Errorf(exit.Failure, "%s stays in %s because a node attribute in the configuration sets that state: see 'crm configure show %[1]s'", node, name)
		}
	}
	return rest, nil
}
