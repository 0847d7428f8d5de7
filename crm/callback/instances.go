package callback

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// instancesFor is where every instance is, as an agent on a node is to see it, or with "" anybody else.
func instancesFor(st *api.Status, asker string) []policy.Placement {
	list := slices.Clone(st.Placement)
	for i, p := range list {
		if p.Pending == policy.TaskPromote {
			list[i].Role = policy.RoleUnpromoted
			if asker != "" && promotedBefore(st, p, asker) {
				list[i].Role = policy.RolePromoted
			}
		}
		if asker != "" && slices.ContainsFunc(st.Nodes, func(n api.Node) bool { return n.Name == p.Node && away(n) }) {
			list[i].Failed = true // nobody can join it
		}
	}
	return list
}

// away says whether a node is lost, or was never heard since this one has booted: after a power
// failure everywhere, the log still has the primaries of before.
func away(n api.Node) bool { return !n.Online || n.Membership == "lost" || n.Membership == "unknown" }

// promotedBefore says whether an instance that is on its way to be promoted was so before the one
// that an agent promotes on the asking node.
//
// During its promotion the galera agent asks whether there is a primary to join, and bootstraps a new database if not.
// If its own promotion counted, no node would ever bootstrap. If no pending promotion counted, two nodes could bootstrap
// at once. Invariant: of any two promotions, one counts for the other. They are ordered by the log, so a node that knows
// of one knows of all before it.
func promotedBefore(st *api.Status, p policy.Placement, asker string) bool {
	promotion := func(node string) *api.Operation {
		for i, op := range st.Pending {
			if op.Task == policy.TaskPromote && op.Node == node && state.BaseName(op.Resource) == state.BaseName(p.Resource) {
				return &st.Pending[i]
			}
		}
		return nil
	}
	own, other := promotion(asker), promotion(p.Node)
	return own != nil && other != nil && cmp.Or(cmp.Compare(other.Index, own.Index), cmp.Compare(other.ID, own.ID)) < 0
}

// resources are what is known of them by their configured names.
type resources struct {
	agents map[string]string
	unique map[string]bool // its instances differ, and are called by their numbers, too
}

func resourcesOf(st *api.Status) resources {
	known := resources{agents: map[string]string{}, unique: map[string]bool{}}
	var learn func([]api.Resource)
	learn = func(list []api.Resource) {
		for _, r := range list {
			known.agents[r.ID] = r.Agent
			learn(r.Children)
		}
	}
	learn(st.Resources)
	var look func(list []policy.Resource, unique bool)
	look = func(list []policy.Resource, unique bool) {
		for i := range list {
			r := &list[i]
			known.unique[r.ID] = unique || r.Kind == policy.Clone && policy.IsTrue(meta(r, "globally-unique"))
			look(r.Children, known.unique[r.ID])
		}
	}
	if st.Shape != nil {
		look(st.Shape.Resources, false)
	}
	return known
}

// name is how an agent calls an instance, in OCF_RESOURCE_INSTANCE too: "db" for each of
// some that are all alike, "db:0" where they differ.
func (k resources) name(instance string) string {
	if base := state.BaseName(instance); !k.unique[base] {
		return base
	}
	return instance
}

// underWay are the words for operations that are not over.
var underWay = map[string]string{
	policy.TaskStart: "Starting", policy.TaskStop: "Stopping", policy.TaskPromote: "Promoting", policy.TaskDemote: "Demoting",
	policy.TaskMigrateTo: "Migrating", policy.TaskMigrateFrom: "Migrating",
}

// meta is a meta-attribute as it stands in the configuration, or "".
func meta(r *policy.Resource, name string) string { return static.Lookup(r.Meta, name).Text }

// inherited is a meta-attribute of the resource with an id, or "" if there is no such resource.
func inherited(cfg *policy.Config, id, name string) string {
	view := static.Read(cfg)
	if r := view.Resource(id); r != nil {
		return view.Meta(r, name).Text
	}
	return ""
}
