package lint

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// removedDatabases finds a rule that still tests an attribute of a database that the change renames or removes.
// The attribute is not set again, so the resources that the rule places would stop.
func removedDatabases(c *config) (out finding.List) {
	if c.old == nil {
		return nil
	}
	before, now := c.old.databases(), c.databases()
	for _, l := range c.locations() {
		for _, attr := range policy.TestedAttributes(l.Rules...) {
			if db := setterOf(attr); before[db] && !now[db] {
				f := warn(l.Pos, "the attribute %s is set by %q, which this change removes; if the database was renamed, use its new name in the attribute", attr, db)
				out = append(out, raiseIf(len(now) > 0, f, l.ID, attr))
			}
		}
	}
	return out
}

func (c *config) databases() map[string]bool {
	out := map[string]bool{}
	for _, p := range c.primitives {
		if p.is(trait.Database) {
			out[p.ID] = true
		}
	}
	return out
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

// primaries finds a database that would have no primary, or several. Its agent starts only replicas.
func primaries(c *config) (out finding.List) {
	told := map[*policy.Resource]bool{}
	for _, p := range c.primitives {
		if !p.is(trait.Database) || told[p.top] {
			continue
		}
		why := ""
		if !c.view.Promotable(p.top) {
			why = fmt.Sprintf("%q is never promoted, so clients cannot write to it: add promotable {}", p.ID)
		}
		for _, name := range []string{"promoted-max", "master-max"} {
			if most := c.view.Meta(p.top, name); most.Given && most.Text != "1" {
				why = fmt.Sprintf("%s = %s: the database %q must have exactly one primary", name, most.Text, p.ID)
			}
		}
		if why != "" {
			told[p.top], out = true, append(out, raise(finding.NeedsForce, p.warn("%s", why)))
		}
	}
	return out
}

// promotableOCF returns a lint for promotable clones of an OCF agent that a built-in agent replaces.
func promotableOCF(agent, hazard string, code finding.Code) func(*config) finding.List {
	return func(c *config) (out finding.List) {
		for _, p := range c.primitives {
			if p.Type == agent && p.Provider == "heartbeat" && c.view.Promotable(p.top) {
				out = append(out, p.warn("%s uses %s, which %s; to switch agents, see 'crm explain %s'", p.ID, p.spec(), hazard, code))
			}
		}
		return out
	}
}

// writeAddresses finds a promotable clone that has addresses, but none that follows its promoted instance.
func writeAddresses(c *config) (out finding.List) {
	var follows [][2]*policy.Resource // a resource, and the one that it follows
	for _, o := range slices.Backward(c.orders()) {
		if o.FirstAction == policy.TaskPromote {
			follows = append(follows, [2]*policy.Resource{c.tops[o.Then], c.tops[o.First]})
		}
	}
	followed := map[*policy.Resource]bool{}
	for _, k := range c.colocations() {
		follows = append(follows, [2]*policy.Resource{c.tops[k.Resource], c.tops[k.With]})
		for _, set := range append([]policy.ResourceSet{{Role: k.WithRole, Resources: []string{k.With}}, {Role: k.ResourceRole, Resources: []string{k.Resource}}}, k.Sets...) {
			for _, name := range set.Resources {
				followed[c.tops[name]] = followed[c.tops[name]] || set.Role == "Promoted" || set.Role == "Master"
			}
		}
	}
	for _, pair := range follows {
		if address, clone := pair[0], pair[1]; address != nil && clone != nil && c.view.Promotable(clone) && !followed[clone] && hasAddress(address) {
			followed[clone] = true // once is enough
			out = append(out, warnOf(address, "%q may run on a node with a read-only replica of %q; to keep the address with the primary, write with = [%[2]s.Promoted]", address.ID, clone.ID))
		}
	}
	return out
}
