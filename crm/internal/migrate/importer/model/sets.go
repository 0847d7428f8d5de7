package model

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/internal/secretive"
	"github.com/holdfast-ha/holdfast/policy"
)

// Plain reports whether a set always applies, with the default precedence.
func Plain(s policy.NVSet) bool { return len(s.Rules) == 0 && s.Score == "" && s.IDRef == "" }

// Value is the value of a name that counts among the sets that have no rule.
func Value(sets []policy.NVSet, name string) (string, bool) { return static.Value(sets, name) }

// Update sets pairs wherever a plain set has them already, or else in the first plain
// set. An empty value removes the name.
func Update(sets *[]policy.NVSet, pairs ...policy.Pair) {
	for _, p := range pairs {
		found := false
		for i, s := range slices.Backward(*sets) {
			if Plain(s) && slices.ContainsFunc(s.Pairs, func(o policy.Pair) bool { return o.Name == p.Name }) {
				found = true
				updateAt(sets, i, p)
			}
		}
		if !found {
			i := slices.IndexFunc(*sets, Plain)
			if i < 0 {
				i, *sets = len(*sets), append(*sets, policy.NVSet{})
			}
			updateAt(sets, i, p)
		}
	}
}

// updateAt sets or removes a pair in one set, and removes the set if that empties it.
func updateAt(sets *[]policy.NVSet, i int, p policy.Pair) {
	s, same := &(*sets)[i], func(o policy.Pair) bool { return o.Name == p.Name }
	switch at := slices.IndexFunc(s.Pairs, same); {
	case p.Value == "":
		s.Pairs = slices.DeleteFunc(s.Pairs, same)
	case at >= 0:
		s.Pairs[at].Value = p.Value
		s.Pairs = append(s.Pairs[:at+1], slices.DeleteFunc(s.Pairs[at+1:], same)...)
	default:
		s.Pairs = append(s.Pairs, p)
	}
	if len(s.Pairs) == 0 {
		*sets = slices.Delete(*sets, i, i+1)
	}
}

// Twice describes each name that a list of pairs gives again with another value. The last one counts.
func Twice(pairs []policy.Pair) (texts []string) {
	last := Map(pairs)
	for _, p := range pairs {
		if p.Value != last[p.Name] {
			texts = append(texts, Overruled(p.Name, last[p.Name], p.Value))
		}
	}
	return texts
}

// Overruled says which of two values counts. It shows no secret.
func Overruled(name, winner, loser string) string {
	return fmt.Sprintf("%s is given twice: %s is used, not %s", name, secretive.Remark(name+"="+winner), secretive.Remark(name+"="+loser))
}

// Map turns pairs into a map, which is nil if there are none.
func Map(pairs []policy.Pair) map[string]string {
	if len(pairs) == 0 {
		return nil
	}
	out := map[string]string{}
	for _, p := range pairs {
		out[p.Name] = p.Value
	}
	return out
}

// Section returns the sets of hclindex.Options, ResourceDefaults or OpDefaults.
func (c *Cluster) Section(name string) *[]policy.NVSet {
	switch name {
	case hclindex.ResourceDefaults:
		return &c.Config.ResourceDefaults
	case hclindex.OpDefaults:
		return &c.Config.OpDefaults
	}
	return &c.Config.Options
}

// MainOptions is the set of options that Pacemaker takes before all others, whatever their order and score.
const MainOptions = "cib-bootstrap-options"

// usualSets are the ids of the sets for which a command names none.
var usualSets = map[string]string{hclindex.Options: MainOptions, hclindex.ResourceDefaults: "rsc-options", hclindex.OpDefaults: "op-options"}

// Set adds cluster options or defaults. A plain set updates the one with its id. Set describes the values that it replaces.
func (c *Cluster) Set(section string, s policy.NVSet) (replaced []string) {
	sets := c.Section(section)
	if !Plain(s) {
		c.Touch(section)
		*sets = append(*sets, s)
		return nil
	}
	for _, p := range s.Pairs {
		to, current := Current(section, p)
		c.Touch(hclindex.PairKey(to, current.Name))
		if c.Touch(to); to == section {
			p = current
		}
		i := setFor(sets, s.ID, usualSets[section])
		if old, ok := Value((*sets)[i:i+1], p.Name); ok && old != p.Value && p.Value != "" {
			replaced = append(replaced, Overruled(p.Name, p.Value, old))
		}
		p.Pos = c.At
		updateAt(sets, i, p)
	}
	return replaced
}

// setFor finds or adds the plain set with an id. Without an id, it is the usual one, or else the first of a CIB.
func setFor(sets *[]policy.NVSet, id, usual string) int {
	i := slices.IndexFunc(*sets, func(s policy.NVSet) bool { return Plain(s) && s.ID == cmp.Or(id, usual) })
	if i < 0 && id == "" {
		i = slices.IndexFunc(*sets, func(s policy.NVSet) bool { return Plain(s) && s.Pos.Line > 0 })
	}
	if i < 0 {
		i, *sets = len(*sets), append(*sets, policy.NVSet{ID: cmp.Or(id, usual)})
	}
	return i
}

// Current translates the cluster options of Pacemaker 1 that have moved or changed
// since. It returns the section and the pair to use.
func Current(section string, p policy.Pair) (string, policy.Pair) {
	if section == hclindex.Options {
		switch p.Name {
		case "default-resource-stickiness":
			section, p.Name = hclindex.ResourceDefaults, "resource-stickiness"
		case "is-managed-default":
			section, p.Name = hclindex.ResourceDefaults, "is-managed"
		case "default-action-timeout":
			section, p.Name = hclindex.OpDefaults, "timeout"
		case "stonith-action":
			p.Value = strings.Replace(p.Value, "poweroff", "off", 1)
		}
	}
	if section == hclindex.OpDefaults {
		p.Value = withUnit(p)
	}
	return section, p
}

// SetInSection sets cluster options or defaults in existing documents.
func SetInSection(set config.Set, section string, pairs []policy.Pair) (_ config.Set, err error) {
	for _, p := range pairs {
		switch to, p := Current(section, p); to {
		case hclindex.Options:
			set, err = config.SetOption(set, p.Name, p.Value)
		case hclindex.ResourceDefaults:
			set, err = config.SetDefault(set, "resource", p.Name, p.Value)
		default:
			set, err = config.SetDefault(set, "op", p.Name, p.Value)
		}
		if err != nil {
			break
		}
	}
	return set, err
}

// SetInNode sets the attributes and capacities of n in its existing block, and
// leaves the rest of the block alone.
func SetInNode(set config.Set, n policy.Node) (_ config.Set, err error) {
	if n.Kind != "" {
		if set, err = config.SetArgument(set, n.Name, "kind", n.Kind); err != nil {
			return set, err
		}
	}
	for i, sets := range [][]policy.NVSet{n.Attributes, n.Utilization} {
		kind := [...]string{"attributes", "utilization"}[i]
		for _, s := range sets {
			if !Plain(s) {
				return set, fmt.Errorf("the node %s is already defined: to add %s with a rule or score, use 'crm configure edit %[1]s'", n.Name, kind)
			}
			for _, p := range s.Pairs {
				if set, err = config.SetArgument(set, n.Name, kind+"."+p.Name, p.Value); err != nil {
					return set, err
				}
			}
		}
	}
	return set, nil
}
