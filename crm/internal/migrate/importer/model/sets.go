package model

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/policy"
)

// Plain reports whether a set always applies, with the default precedence.
func Plain(s policy.NVSet) bool { return len(s.Rules) == 0 && s.Score == "" && s.IDRef == "" }

// Value is the value of a name in the sets that have no rule.
func Value(sets []policy.NVSet, name string) (string, bool) {
	for _, s := range sets {
		for _, p := range s.Pairs {
			if p.Name == name && len(s.Rules) == 0 {
				return p.Value, true
			}
		}
	}
	return "", false
}

// Update sets pairs where a plain set has them already, or else in the first plain
// set. An empty value removes the name.
func Update(sets *[]policy.NVSet, pairs ...policy.Pair) {
	for _, p := range pairs {
		same := func(o policy.Pair) bool { return o.Name == p.Name }
		i := slices.IndexFunc(*sets, func(s policy.NVSet) bool { return Plain(s) && slices.ContainsFunc(s.Pairs, same) })
		if i < 0 {
			i = slices.IndexFunc(*sets, Plain)
		}
		if i < 0 {
			i, *sets = len(*sets), append(*sets, policy.NVSet{})
		}
		s := &(*sets)[i]
		switch at := slices.IndexFunc(s.Pairs, same); {
		case p.Value == "":
			s.Pairs = slices.DeleteFunc(s.Pairs, same)
		case at >= 0:
			s.Pairs[at].Value = p.Value
		default:
			s.Pairs = append(s.Pairs, p)
		}
		if len(s.Pairs) == 0 {
			*sets = slices.Delete(*sets, i, i+1)
		}
	}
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

// Set adds cluster options or defaults. A plain set updates what is there.
func (c *Cluster) Set(section string, s policy.NVSet) {
	if !Plain(s) {
		c.Touch(section)
		sets := c.Section(section)
		*sets = append(*sets, s)
		return
	}
	for _, p := range s.Pairs {
		to, p := Current(section, p)
		c.Touch(hclindex.PairKey(to, p.Name))
		c.Touch(to)
		Update(c.Section(to), p)
	}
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
	for i, sets := range [][]policy.NVSet{n.Attributes, n.Utilization} {
		kind := [...]string{"attributes", "utilization"}[i]
		for _, s := range sets {
			if !Plain(s) {
				return set, fmt.Errorf("the node %s is described already: add %s with a rule or score by 'crm configure edit %[1]s'", n.Name, kind)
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
