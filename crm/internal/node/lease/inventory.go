package lease

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/executor"
	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// inventory knows which resources are protected, and whether the executor's records include all that may run here.
type inventory struct {
	config    *policy.Config
	protected map[string]bool // by primitive
	migrates  bool            // a live migration can bring a protected resource here without this daemon's help

	reviewed uint64 // the log index of the last review
	probed   bool   // the protected resources were probed after this daemon joined, and after any maintenance
	complete bool
}

// of brings the inventory up to date with the configuration.
func (v *inventory) of(s *state.State) *inventory {
	if c := s.Config.Policy; c != v.config {
		v.config, v.protected, v.migrates = c, map[string]bool{}, false
		view := static.Read(c)
		for r := range static.All(c.Resources) {
			if r.Kind == policy.Primitive {
				v.classify(view, r)
			}
		}
	}
	return v
}

// classify counts a primitive as protected unless it needs no fencing whichever rules hold.
func (v *inventory) classify(view *static.View, r *policy.Resource) {
	requires := view.Meta(r, "requires")
	v.protected[r.ID] = r.Class != "stonith" && (requires.Varies() || !requires.MayBe("nothing", "quorum"))
	v.migrates = v.migrates || v.protected[r.ID] && view.Meta(r, "allow-migrate").May(policy.IsTrue)
}

// protects judges a resource that is no longer configured by its order, which may be nil.
func (v *inventory) protects(instance string, order *policy.Action) bool {
	if protected, configured := v.protected[state.BaseName(instance)]; configured {
		return protected
	}
	return order == nil || order.Protected
}

// review decides whether a protected resource may run on a member without a record in runs.
func (v *inventory) review(s *state.State, n *state.Node, runs executor.Runs, now time.Time) {
	if v.reviewed == s.Index {
		return
	}
	v.reviewed, v.complete = s.Index, false
	if v.migrates || v.leftToOperators(s, n.Name) {
		v.probed = false
		return
	}
	for name, h := range n.History {
		if _, recorded := runs[name]; recorded || !n.MayRun(name) || !v.protects(name, h.Last) {
			continue
		}
		// Once the executor has adopted the history, a missing record means a stop that the log has yet to
		// learn of, unless the resource's probe has failed.
		if last, _ := h.LastRecord(name); !v.probed || last.NeverRan || h.Last == nil && last.Operation == policy.TaskMonitor {
			return
		}
	}
	v.probed = v.probed || !v.awaitsProbe(s, n.Name, now)
	v.complete = v.probed
}

// leftToOperators reports whether somebody may start a protected resource on the node by hand.
func (v *inventory) leftToOperators(s *state.State, node string) bool {
	for name := range s.Unwatched {
		if v.protected[name] {
			return true
		}
	}
	return s.InMaintenance() || s.Settings.Nodes[node].Maintenance || policy.IsTrue(fencejob.Attributes(s, node)["maintenance"])
}

func (v *inventory) awaitsProbe(s *state.State, node string, now time.Time) bool {
	probes := func(a policy.Action) bool { return decide.IsProbe(a) && v.protects(decide.HistoryName(a), &a) }
	for _, op := range s.Pending {
		if op.Node == node && probes(op.Action) {
			return true
		}
	}
	plan, err := policy.Decide(s.Input(now, node, true))
	return err != nil || slices.ContainsFunc(plan.Actions, func(a policy.Action) bool { return a.Node == node && probes(a) })
}
