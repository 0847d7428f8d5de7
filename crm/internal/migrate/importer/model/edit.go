package model

import (
	"fmt"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/policy"
)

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
