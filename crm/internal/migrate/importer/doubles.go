package importer

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// remarkDoubles names each value that another one of its name overrules. Both stay, since Holdfast
// chooses between them as Pacemaker does.
func remarkDoubles(c *model.Cluster) {
	preferMainOptions(c)
	for _, section := range []string{hclindex.Options, hclindex.ResourceDefaults, hclindex.OpDefaults} {
		c.At = originOf(c, section).Pos
		remarkOverruled(c, "", *c.Section(section))
	}
	for _, n := range c.Config.Nodes {
		c.At = originOf(c, hclindex.NodeKey(n.Name)).Pos
		remarkOverruled(c, n.Name, n.Attributes, n.Utilization)
	}
	for _, r := range c.Resources() {
		c.At = r.Pos
		remarkOverruled(c, r.ID, r.Params, r.Meta, r.Utilization)
		for _, op := range r.Operations.List {
			own := policy.NVSet{Score: static.Infinity, Pairs: op.Attributes}
			remarkOverruled(c, r.ID, op.Params, append(slices.Clone(op.Meta), own))
		}
	}
}

func remarkOverruled(c *model.Cluster, object string, lists ...[]policy.NVSet) {
	for _, sets := range lists {
		for _, s := range sets {
			for _, p := range s.Pairs {
				if winner, _ := model.Value(sets, p.Name); len(s.Rules) == 0 && !p.NoValue && winner != p.Value {
					remarkOnPair(c, object, s, p, model.Overruled(p.Name, winner, p.Value))
				}
			}
		}
	}
}

// remarkOnPair makes a remark at a pair, or else at the current object, and names the pair's set.
func remarkOnPair(c *model.Cluster, object string, s policy.NVSet, p policy.Pair, text string) {
	c.Remarks = append(c.Remarks, Remark{Pos: cmp.Or(p.Pos, c.At), Object: cmp.Or(object, s.ID), Text: text})
}

// preferMainOptions keeps the precedence of the main set of options, which would be lost with its id. The
// values that it always overrules are dropped, so that no later edit brings one back.
func preferMainOptions(c *model.Cluster) {
	sets := c.Config.Options
	at := slices.IndexFunc(sets, func(s policy.NVSet) bool { return s.ID == model.MainOptions })
	if at < 0 || len(sets) == 1 {
		return
	}
	if main := sets[at]; len(main.Rules) > 0 {
		main.Score = static.Infinity
		c.Config.Options = append(slices.Delete(sets, at, at+1), main)
		return
	}
	main := sets[at : at+1]
	c.At = originOf(c, hclindex.Options).Pos
	c.Config.Options = without(sets, func(s policy.NVSet, p policy.Pair) bool {
		winner, overruled := model.Value(main, p.Name)
		if overruled = overruled && s.ID != model.MainOptions; overruled && winner != p.Value {
			remarkOnPair(c, "", s, p, model.Overruled(p.Name, winner, p.Value)+", because "+model.MainOptions+" takes precedence in Pacemaker")
		}
		return overruled
	})
}

// without removes pairs, and the sets that this empties.
func without(sets []policy.NVSet, drop func(policy.NVSet, policy.Pair) bool) (out []policy.NVSet) {
	for _, s := range sets {
		had := len(s.Pairs)
		if s.Pairs = slices.DeleteFunc(slices.Clone(s.Pairs), func(p policy.Pair) bool { return drop(s, p) }); had == 0 || len(s.Pairs) > 0 {
			out = append(out, s)
		}
	}
	return out
}
