package config

import (
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/holdfast-ha/holdfast/policy"
)

// takesRequires reports whether the argument requires is short for the meta-attribute. An external agent may have a
// parameter of that name.
func takesRequires(r policy.Resource) bool { return r.Class == "holdfast" || r.Class == "systemd" }

// withRequires reads the argument, and puts it in front of a resource's meta-attributes.
func (d *decoder) withRequires(b *block, id string, meta []policy.NVSet) []policy.NVSet {
	if a := b.attr("requires"); a != nil {
		for _, p := range d.pairs(b, []*hclsyntax.Attribute{a}, id+"-meta", setMeta) {
			meta = d.withMeta(a, id, meta, p.Value)
		}
	}
	return meta
}
