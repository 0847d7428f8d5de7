package config

import (
	"path"
	"slices"

	"github.com/holdfast-ha/holdfast/agents"
	nodefile "github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// checkFileResources rejects a reload that an agent does not offer, and a file on a file system that the cluster mounts.
func (d *decoder) checkFileResources(f File) {
	var visit func(resources []policy.Resource, reloaded bool)
	visit = func(resources []policy.Resource, reloaded bool) {
		for _, r := range resources {
			reloads := reloaded || slices.Contains(f.Reload, r.ID)
			if visit(r.Children, reloads); reloads && r.Kind == policy.Primitive && !d.canReload(r) {
				d.errorf(d.lineRange(f.Pos), syntax.WrongValue, "Cannot reload", "the agent of %s has no reload action; use restart, or name only the resources that can reload", r.ID)
			}
			if !trait.Mount.Has(r.Class, r.Type) || f.Path == "" {
				continue
			}
			if dir, _ := static.Value(r.Params, "directory"); dir != "" && (nodefile.Within(f.Path, path.Clean(dir)) || nodefile.Within(path.Clean(dir), f.Path)) {
				report := d.warnf
				if d.opt.ToRun && !d.opt.Force {
					report = d.errorf
				}
				report(d.lineRange(f.Pos), syntax.WrongValue, "File on a cluster disk", "%s overlaps the file system %s, and would be hidden when that file system is mounted; keep the file on a local disk, and link to it", f.Path, r.ID)
			}
		}
	}
	visit(d.out.Policy.Resources, false)
}

// canReload reports true if the agent is unknown, which has its own diagnostic.
func (d *decoder) canReload(r policy.Resource) bool {
	meta := d.metadata[agents.Spec{Class: r.Class, Provider: r.Provider, Type: r.Type}.String()]
	return meta == nil || meta.Offers(agents.Reload) || r.Class == agents.BuiltIn && meta.Offers("reload-agent")
}
