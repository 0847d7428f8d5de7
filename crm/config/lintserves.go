package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/change/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// lintServes objects to a rule that still tests an attribute of a database when that is renamed or removed.
// The attribute is not set again, so the resources that the rule places would stop.
func (d *decoder) lintServes() {
	if d.opt.InForce == nil {
		return
	}
	before := databases(d.opt.InForce)
	if len(before) == 0 {
		return
	}
	d.objectTo(func(c *policy.Config) (out []objection) {
		now := databases(c)
		for _, con := range c.Constraints {
			if con.Location == nil {
				continue
			}
			for _, attr := range policy.TestedAttributes(con.Location.Rules...) {
				if db := setterOf(attr); before[db] && !now[db] {
					out = append(out, objection{
						key: con.Location.ID + " " + attr, pos: con.Location.Pos, title: "Attribute of a removed database",
						text:    fmt.Sprintf("the attribute %s is set by %q, which this change removes: a renamed database sets it under its new name", attr, db),
						forcing: true, mild: len(now) == 0,
					})
				}
			}
		}
		return out
	})
}

// setterOf is the name of the database that would set a node attribute, or "".
func setterOf(attr string) string {
	for _, suffix := range []string{"-serves", "-detached"} {
		if db, ok := strings.CutSuffix(attr, suffix); ok {
			return db
		}
	}
	if db, ok := strings.CutPrefix(attr, "master-"); ok {
		return db
	}
	return ""
}

// lintPrimaries objects to a built-in database that would have no primary, or several. Its agent starts only replicas.
func (d *decoder) lintPrimaries() {
	d.objectTo(func(c *policy.Config) (out []objection) {
		all := databases(c)
		if len(all) == 0 {
			return nil
		}
		for _, top := range c.Resources {
			parts := static.Primitives(top)
			at := slices.IndexFunc(parts, func(r policy.Resource) bool { return all[r.ID] })
			if at < 0 {
				continue
			}
			o := objection{key: parts[at].ID, pos: parts[at].Pos, title: "Not one primary", forcing: true}
			if !static.True(top.Meta, "promotable") {
				o.text = fmt.Sprintf("%q is never promoted, so nobody can write to it: add promotable {}", o.key)
			}
			for _, name := range []string{"promoted-max", "master-max"} {
				if most, set := static.Value(top.Meta, name); set && most != "1" {
					o.text = fmt.Sprintf("%s = %s: the database %q has one primary", name, most, o.key)
				}
			}
			if o.text != "" {
				out = append(out, o)
			}
		}
		return out
	})
}

// databases are the resources whose agent sets the node attribute NAME-serves.
func databases(c *policy.Config) map[string]bool {
	out := map[string]bool{}
	for _, w := range fullResources(c) {
		if w.spec.Class == agents.BuiltIn && (w.spec.Type == "postgres" || w.spec.Type == "mariadb") {
			out[w.id] = true
		}
	}
	return out
}
