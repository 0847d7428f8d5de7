package configure

import (
	"context"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/policy"
)

// showXML prints a CIB with everything, or with the objects in the given blocks. A
// member of a group or clone comes with that group or clone.
func showXML(ctx context.Context, a *console.App, set config.Set, blocks []ShownBlock, everything bool) error {
	d, err := decode(ctx, a, set)
	if err != nil {
		return err
	}
	if !everything {
		keepOnly(d, blocks)
	}
	doc := cib.FromDecoded(d)
	doc.Status = nil
	if a.Output != console.JSON {
		return exportXML(a, d, doc)
	}
	var text strings.Builder
	if err := doc.ExportWithStatus(&text); err != nil {
		return exit.Errorf(exit.Data, "%w", err)
	}
	return a.PrintJSON(map[string]string{"xml": text.String()})
}

func keepOnly(d *config.Decoded, blocks []ShownBlock) {
	keys := keysIn(blocks)
	c := d.Policy
	other := func(r policy.Resource) bool {
		return !slices.ContainsFunc(idsIn(r), func(id string) bool { return keys[id] })
	}
	c.Resources, c.Templates = slices.DeleteFunc(c.Resources, other), slices.DeleteFunc(c.Templates, other)
	c.Nodes = slices.DeleteFunc(c.Nodes, func(n policy.Node) bool { return !keys[hclindex.NodeKey(n.Name)] })
	c.Constraints = slices.DeleteFunc(c.Constraints, func(k policy.Constraint) bool { return !keys[k.ID()] })
	c.Tags = slices.DeleteFunc(c.Tags, func(t policy.Tag) bool { return !keys[t.ID] })
	c.FencingLevels = slices.DeleteFunc(c.FencingLevels, func(policy.FenceLevel) bool { return !keys[hclindex.Topology] })
	d.Alerts = slices.DeleteFunc(d.Alerts, func(x config.Alert) bool { return !keys[x.Name] })
	d.Roles = slices.DeleteFunc(d.Roles, func(x config.ACLRole) bool { return !keys[x.Name] })
	d.Users = slices.DeleteFunc(d.Users, func(x config.ACLSubject) bool { return !keys[x.Name] })
	for key, sets := range map[string]*[]policy.NVSet{hclindex.Options: &c.Options, hclindex.ResourceDefaults: &c.ResourceDefaults, hclindex.OpDefaults: &c.OpDefaults} {
		if !keys[key] {
			*sets = nil
		}
	}
}
