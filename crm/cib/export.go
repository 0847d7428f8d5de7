package cib

import (
	"cmp"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// ExportSchema is the schema that exported documents claim to follow.
const ExportSchema = "pacemaker-3.9"

// Export writes a configuration as a CIB without status, for Pacemaker and for
// tools that read its XML. Reading it back gives the same configuration. Ids are
// made where there are none, unique and valid in XML; the same configuration
// always gives the same text. A character that XML cannot hold becomes U+FFFD.
// A node of [policy.KindRemote] becomes a Pacemaker Remote node with a connection resource.
func Export(cfg *policy.Config, w io.Writer) error {
	return (&Document{Config: cfg}).Export(w)
}

// Export writes the configuration, the alerts and the permissions of a document.
func (d *Document) Export(w io.Writer) error {
	return d.tree().write(w)
}

// tree is the document as elements.
func (d *Document) tree() *element {
	cfg := withConnections(*cmp.Or(d.Config, &policy.Config{}), d.Members)
	x := exporter{ids: newIDs(cfg)}
	for _, r := range d.Roles {
		for _, p := range r.Permissions {
			x.ids.keep(p.Reference)
		}
	}
	configuration := newElement("configuration").add(
		newElement("crm_config").add(x.sets("cluster_property_set", cfg.Options, "cluster-options")...),
		newElement("nodes").add(lists.Map(cfg.Nodes, x.node)...),
		newElement("resources").add(lists.Map(slices.Concat(cfg.Templates, cfg.Resources), x.resource)...),
		newElement("constraints").add(x.constraints(cfg.Constraints)...),
	)
	for _, optional := range []*element{
		newElement("tags").add(lists.Map(cfg.Tags, x.tag)...),
		newElement("fencing-topology").add(lists.Map(cfg.FencingLevels, x.level)...),
		newElement("acls").add(x.acls(d)...),
		newElement("alerts").add(x.alerts(d.Alerts)...),
		newElement("rsc_defaults").add(x.sets("meta_attributes", cfg.ResourceDefaults, "rsc-defaults")...),
		newElement("op_defaults").add(x.sets("meta_attributes", cfg.OpDefaults, "op-defaults")...),
	} {
		if len(optional.children) > 0 {
			configuration.add(optional)
		}
	}
	root := newElement("cib", "crm_feature_set", "3.19.0", "validate-with", ExportSchema, "epoch", "1", "num_updates", "0", "admin_epoch", "0")
	return root.add(configuration, newElement("status"))
}

// exporter makes elements of the policy's vocabulary.
type exporter struct{ ids *ids }

func (x *exporter) node(n policy.Node) *element {
	e := newElement("node", "id", n.ID, "uname", n.Name, "type", n.Type, "score", n.Score)
	e.add(x.sets("instance_attributes", n.Attributes, n.Name+"-attributes")...)
	return e.add(x.sets("utilization", n.Utilization, n.Name+"-utilization")...)
}

func (x *exporter) tag(t policy.Tag) *element {
	return newElement("tag", "id", t.ID).add(referring("obj_ref", t.Members)...)
}

// referring makes an element of one name for each id.
func referring(name string, ids []string) []*element {
	return lists.Map(ids, func(id string) *element { return newElement(name, "id", id) })
}

func (x *exporter) level(l policy.FenceLevel) *element {
	target := l.Target + l.TargetPattern + l.TargetAttribute
	return newElement("fencing-level",
		"id", x.ids.of(l.ID, target+"-level-"+strconv.Itoa(l.Index)), "target", l.Target, "target-pattern", l.TargetPattern,
		"target-attribute", l.TargetAttribute, "target-value", l.TargetValue, "index", strconv.Itoa(l.Index), "devices", strings.Join(l.Devices, ","),
	)
}

// sets writes sets of names and values; base begins the ids of those without.
func (x *exporter) sets(name string, sets []policy.NVSet, base string) []*element {
	var out []*element
	for _, s := range sets {
		if s.IDRef != "" {
			out = append(out, newElement(name, "id-ref", s.IDRef))
			continue
		}
		id := x.ids.of(s.ID, base)
		e := newElement(name, "id", id, "score", s.Score)
		e.add(x.rules(s.Rules, id)...)
		for _, p := range s.Pairs {
			e.add(x.pair(p, id))
		}
		out = append(out, e)
	}
	return out
}

func (x *exporter) pair(p policy.Pair, set string) *element {
	e := newElement("nvpair", "id-ref", p.IDRef, "name", p.Name)
	if p.IDRef == "" {
		e = newElement("nvpair", "id", x.ids.of(p.ID, set+"-"+p.Name))
		e.set("name", p.Name)
	}
	if !p.NoValue {
		e.set("value", p.Value)
	}
	return e
}

func (x *exporter) resource(r policy.Resource) *element {
	e := newElement(string(r.Kind), "id", r.ID, "description", r.Description, "class", r.Class, "provider", r.Provider, "type", r.Type, "template", r.Template)
	e.add(x.sets("meta_attributes", r.Meta, r.ID+"-meta")...)
	e.add(x.sets("instance_attributes", r.Params, r.ID+"-params")...)
	e.add(x.sets("utilization", r.Utilization, r.ID+"-utilization")...)
	if o := r.Operations; o.ID != "" || o.IDRef != "" || len(o.List) > 0 {
		e.add(x.operations(o, r.ID))
	}
	if r.Bundle != nil {
		e.add(x.bundle(r.Bundle, r.ID)...)
	}
	return e.add(lists.Map(r.Children, x.resource)...)
}

func (x *exporter) operations(o policy.Operations, owner string) *element {
	e := newElement("operations", "id-ref", o.IDRef)
	if o.ID != "" {
		e.set("id", x.ids.of(o.ID, ""))
	}
	for _, op := range o.List {
		e.add(x.op(op, owner))
	}
	return e
}

func (x *exporter) op(op policy.Op, owner string) *element {
	e := newElement("op", "id-ref", op.IDRef)
	if op.IDRef == "" {
		e.set("id", x.ids.of(op.ID, owner+"-"+op.Name+"-"+op.Interval))
		e.set("name", op.Name)
		e.set("interval", cmp.Or(op.Interval, "0")) // the schema demands one
	}
	withPairs(e, op.Attributes)
	base := owner + "-" + op.Name
	e.add(x.sets("instance_attributes", op.Params, base+"-params")...)
	e.add(x.sets("meta_attributes", op.Meta, base+"-meta")...)
	return e
}

// bundle writes the container, the network and the storage of a bundle.
func (x *exporter) bundle(b *policy.BundleSpec, owner string) []*element {
	var out []*element
	if b.Runtime != "" {
		out = append(out, withPairs(newElement(b.Runtime), b.Container))
	}
	if len(b.Network)+len(b.PortMappings) > 0 {
		e := withPairs(newElement("network"), b.Network)
		for _, p := range b.PortMappings {
			e.add(newElement("port-mapping", "id", x.ids.of(p.ID, owner+"-port"), "port", p.Port, "internal-port", p.InternalPort, "range", p.Range))
		}
		out = append(out, e)
	}
	if len(b.Storage) > 0 {
		e := newElement("storage")
		for _, s := range b.Storage {
			e.add(newElement("storage-mapping", "id", x.ids.of(s.ID, owner+"-storage"), "source-dir", s.SourceDir, "source-dir-root", s.SourceDirRoot,
				"target-dir", s.TargetDir, "options", s.Options))
		}
		out = append(out, e)
	}
	return out
}

// withPairs gives an element pairs as attributes, the first of each name.
func withPairs(e *element, pairs []policy.Pair) *element {
	for _, p := range pairs {
		if _, twice := e.lookup(p.Name); !twice {
			e.set(p.Name, p.Value)
		}
	}
	return e
}
