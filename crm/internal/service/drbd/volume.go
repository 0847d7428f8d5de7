package drbd

import (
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
	for i := range c.Resources {
		top := &c.Resources[i]
		if top.Kind != policy.Clone {
			continue
		}
		for r := range static.Parts(top) {
			if r = static.Expanded(r, c); trait.Mirror.Of(r) {
				all = append(all, Volume{Name: NameOf(r.Params), Primitive: r.ID, Clone: top.ID})
			}
		}
	}
	return all
}

// NameOf returns the volume's name from the parameters of a primitive.
func NameOf(params []policy.NVSet) string {
	name, _ := static.Value(params, "drbd_resource")
	return name
}
