package drbd

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// Volume is a DRBD resource that the cluster manages.
type Volume struct {
	Name      string // in DRBD's configuration
	Primitive string
	Clone     string
}

// Volumes lists the volumes of a configuration.
func Volumes(c *policy.Config) (all []Volume) {
	var visit func(clone string, list []policy.Resource)
	visit = func(clone string, list []policy.Resource) {
		for _, r := range list {
			if i := slices.IndexFunc(c.Templates, func(t policy.Resource) bool { return t.ID == r.Template }); i >= 0 {
				r.Class, r.Type, r.Params = c.Templates[i].Class, c.Templates[i].Type, slices.Concat(r.Params, c.Templates[i].Params)
			}
			if trait.Mirror.Has(r.Class, r.Type) {
				all = append(all, Volume{Name: NameOf(r.Params), Primitive: r.ID, Clone: clone})
			}
			visit(clone, r.Children)
		}
	}
	for i := range c.Resources {
		if top := &c.Resources[i]; top.Kind == policy.Clone {
			visit(top.ID, top.Children)
		}
	}
	return all
}

// NameOf returns the volume's name from the parameters of a primitive.
func NameOf(params []policy.NVSet) string {
	name, _ := static.Value(params, "drbd_resource")
	return name
}
