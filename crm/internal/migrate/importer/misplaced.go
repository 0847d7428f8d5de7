package importer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config/hclformat"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// metaNames are the meta-attributes that no agent has as a parameter.
var metaNames = []string{
	"target-role", "is-managed", "resource-stickiness", "migration-threshold", "failure-timeout", "multiple-active", "allow-migrate", "allow-unhealthy-nodes",
}

// remarkMisplaced finds settings in places where Pacemaker ignores them, and Holdfast too. An unknown
// meta-attribute draws a warning when the result is decoded; parameters may have any name.
func remarkMisplaced(c *model.Cluster, r *model.Resource) {
	hasAgent := r.Kind == policy.Primitive || r.Kind == policy.Template
	eachPair(r.Params, func(name string, p policy.Pair) {
		switch ofClone := slices.Contains(model.CloneOptions, name); {
		case ofClone && r.Kind == policy.Clone:
			misplaced(c, r, p, "is passed to the agent, and has no effect on the clone; outside the params block", name)
		case ofClone && hasAgent && strings.Contains(name, "-"):
			misplaced(c, r, p, "is passed to the agent, and has no effect on a clone; in the clone's block", name)
		case slices.Contains(metaNames, name), !hasAgent && (ofClone || name == "priority" || name == "maintenance"):
			misplaced(c, r, p, "is passed to the agent, and has no effect on the cluster; in the meta block", name)
		case name == "on-fail":
			misplaced(c, r, p, "is passed to the agent, and has no effect on the cluster; in an op block", name)
		}
	})
	eachPair(r.Meta, func(name string, p policy.Pair) {
		if slices.Contains(model.CloneOptions, p.Name) && r.Kind != policy.Clone && (name != "ordered" || hasAgent) {
			misplaced(c, r, p, "has an effect only on a clone; in the clone's block", name)
		}
	})
	for _, op := range r.Operations.List {
		eachPair(op.Params, func(name string, p policy.Pair) {
			if model.IsOpAttribute(name) {
				misplaced(c, r, p, "is passed to the agent, and has no effect on the "+op.Name+"; outside the params block", name)
			} else if slices.Contains(metaNames, name) || slices.Contains(model.CloneOptions, name) || name == "priority" {
				misplaced(c, r, p, "is passed to the agent with the "+op.Name+", and has no effect on the cluster; in the meta block", name)
			}
		})
	}
}

// eachPair visits pairs with the usual spelling of their names.
func eachPair(sets []policy.NVSet, visit func(name string, p policy.Pair)) {
	for _, p := range static.Written(sets) {
		visit(strings.ToLower(strings.ReplaceAll(p.Name, "_", "-")), p)
	}
}

func misplaced(c *model.Cluster, r *model.Resource, p policy.Pair, text, name string) {
	c.Remarks = append(c.Remarks, Remark{Pos: cmp.Or(p.Pos, r.Pos), Object: r.ID, Text: fmt.Sprintf("%s %s, write:", p.Name, text), Write: argument(name, p.Value)})
}

// argument is a line of HCL.
func argument(name, value string) string {
	if value != "true" && value != "false" && (value == "" || strings.Trim(value, "0123456789") != "") {
		value = hclformat.Quote(value)
	}
	return name + " = " + value
}
