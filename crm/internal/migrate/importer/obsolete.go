package importer

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// Pacemaker 2 refuses a whole CIB that has one of some settings of Pacemaker 1. They have no effect in
// Holdfast, and would only block the way back.

var (
	removedOptions = []string{
		"expected-quorum-votes", "notification-agent", "notification-recipient", "default-migration-threshold", "default-resource-failure-stickiness",
		"default-resource-stickiness", "default-action-timeout", "is-managed-default",
	}

	// oldSpellings are those with underscores that it refuses.
	oldSpellings = []string{
		"cluster_recheck_interval", "dc_deadtime", "election_timeout", "no_quorum_policy", "remove_after_stop", "shutdown_escalation", "startup_fencing",
		"stonith_action", "stonith_enabled", "stop_orphan_actions", "stop_orphan_resources", "symmetric_cluster", "transition_idle_timeout",
	}

	oldStacks = []string{"heartbeat", "openais", "classic openais", "classic openais (with plugin)", "cman"}
)

func dropObsolete(c *model.Cluster) {
	c.Config.Options = without(c.Config.Options, func(s policy.NVSet, p policy.Pair) bool {
		c.At = cmp.Or(p.Pos, originOf(c, hclindex.Options).Pos)
		return obsoleteOption(c, s, p)
	})
	for _, r := range c.Resources() {
		c.At = r.Pos
		r.Meta = without(r.Meta, func(_ policy.NVSet, p policy.Pair) bool {
			isolates := p.Name == "isolation" || strings.HasPrefix(p.Name, "isolation-")
			if isolates {
				c.Remark(r.ID, p.Name+" is left out: it exists only in Pacemaker 1", "")
			}
			return isolates
		})
		requires := func(p policy.Pair) bool {
			if p.Name == "requires" {
				c.Remark(r.ID, "the operation attribute 'requires' is left out: it exists only in Pacemaker 1; if it is still wanted, write in the meta block:", argument(p.Name, p.Value))
			}
			return p.Name == "requires"
		}
		for i := range r.Operations.List {
			op := &r.Operations.List[i]
			op.Attributes = slices.DeleteFunc(op.Attributes, requires)
			op.Meta = without(op.Meta, func(_ policy.NVSet, p policy.Pair) bool { return requires(p) })
		}
	}
}

// obsoleteOption reports whether an option has to go. Three of them become defaults, unless there is such a default.
func obsoleteOption(c *model.Cluster, s policy.NVSet, p policy.Pair) bool {
	dashed := strings.ReplaceAll(p.Name, "_", "-")
	section, moved := model.Current(hclindex.Options, policy.Pair{Name: dashed, Value: p.Value})
	_, overruled := model.Value(*c.Section(section), moved.Name)
	switch {
	case section != hclindex.Options && overruled:
		c.Remark("", p.Name+" is left out: the configured default for "+moved.Name+" takes precedence", "")
	case section != hclindex.Options && len(s.Rules) == 0:
		model.Update(c.Section(section), moved)
		c.Remark("", p.Name+" becomes the default of "+moved.Name+", as in Pacemaker 1; later versions ignore or reject this option", "")
	case slices.Contains(oldSpellings, p.Name) && config.IsOption(dashed):
		c.Remark("", p.Name+" is left out: only Pacemaker 1 has this spelling; if it is still wanted, write in the options block:", argument(dashed, p.Value))
	case slices.Contains(removedOptions, dashed), slices.Contains(oldSpellings, p.Name), p.Name == "cluster-infrastructure" && slices.Contains(oldStacks, p.Value):
		c.Remark("", p.Name+" is left out: it exists only in Pacemaker 1", "")
	default:
		return false
	}
	return true
}
