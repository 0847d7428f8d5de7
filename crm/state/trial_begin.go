package state

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// untried finds the primitives that begin to follow existing resources with the next configuration: at
// the end of a group, or by a colocation. It finds the changed ones in such places too, and
// the same for what is kept apart from an existing resource. A group's own members that work do not become
// newcomers when an existing resource is put before them: they are the service.
func untried(last, next *policy.Config, works func(primitive string) bool) []Untried {
	if last == nil {
		return nil
	}
	olds, oldTop := tree.Index(last)
	nexts, nextTop := tree.Index(next)
	replaced := lostFollower(last, nexts)
	var out []Untried
	type addition struct {
		tied          string
		newTie, apart bool
	}
	added := map[addition]bool{} // a spread names each of its resources many times
	add := func(tied *policy.Resource, newTie, apart bool) {
		if added[addition{tied.ID, newTie, apart}] {
			return
		}
		added[addition{tied.ID, newTie, apart}] = true
		tree.EachPrimitive([]policy.Resource{*tied}, func(r, _ *policy.Resource) {
			old := olds[r.ID]
			if changed := old != nil && !sameParams(static.Expanded(old, last), static.Expanded(r, next)); changed || newTie {
				out = append(out, Untried{Resource: r.ID, Tied: tied.ID, Apart: apart, Changed: changed})
			}
		})
	}
	tree.Each(next.Resources, func(g *policy.Resource) {
		first := slices.IndexFunc(g.Children, func(r policy.Resource) bool { return olds[r.ID] != nil })
		if g.Kind != policy.Group || first < 0 {
			return
		}
		end := len(g.Children)
		for oldTop[g.Children[end-1].ID] != oldTop[g.Children[first].ID] {
			end--
		}
		for i := end; i < len(g.Children); i++ {
			member := &g.Children[i]
			established := oldTop[member.ID] == nextTop[g.ID] && works(member.ID)
			add(member, !established && !replaced[g.Children[end-1].ID], false)
		}
		if end > 1 && end == len(g.Children) {
			add(&g.Children[end-1], false, false)
		}
	})
	before := lists.Set(tree.Ties(last))
	followers := map[string][]*policy.Resource{} // of new resources, by top-level resource
	for _, tie := range tree.Ties(next) {
		switch r := nexts[tie.Resource]; {
		case r == nil:
		case olds[tie.With] != nil:
			add(r, !before[tie] && (tie.Apart || !replaced[tie.With]), tie.Apart)
		case !tie.Apart:
			followers[nextTop[tie.With]] = append(followers[nextTop[tie.With]], r)
		}
	}
	for i := 0; i < len(out); i++ { // what follows a newcomer would move the existing resource through it
		if u := out[i]; !u.Apart && !u.Changed {
			for _, r := range followers[nextTop[u.Tied]] {
				add(r, true, false)
			}
		}
	}
	return append(out, untriedForeign(last, next, olds)...)
}

// works reports whether a primitive runs and passes its monitor, and no failure of it is on record.
func (s *State) works(primitive string) bool {
	passes := false
	for _, n := range s.Nodes {
		for instance, h := range n.History {
			if tree.BaseName(instance) != primitive {
				continue
			}
			for _, r := range h.Records {
				if failed(r) {
					return false
				}
				passes = passes || h.Last != nil && r.IntervalMS > 0 && !r.Ended && r.Status == policy.OpDone && r.RC == 0
			}
		}
	}
	return passes
}

// creditRuns counts the time for which a resource has run already towards the trial that a new tie begins.
func (s *State) creditRuns(list []Untried) []Untried {
	if len(list) == 0 {
		return list
	}
	runs := map[string]Untried{}
	for _, node := range mapkeys.Sorted(s.Nodes) {
		for instance, h := range s.Nodes[node].History {
			r, _ := h.LastRecord(instance)
			since, name := max(r.LastChange*1000, 1), tree.BaseName(instance)
			if known, ok := runs[name]; h.Last != nil && (!ok || since < known.Since) {
				runs[name] = Untried{Since: since, Node: node}
			}
		}
	}
	for i, u := range list {
		if !u.Changed && u.Tied != "" {
			list[i].Since, list[i].Node = runs[u.Resource].Since, runs[u.Resource].Node
		}
	}
	return list
}

// lostFollower names the resources that were followed by one which the next configuration does not have. A
// new follower of theirs is likely that one under another name, and is the service that they are there for.
func lostFollower(last *policy.Config, nexts map[string]*policy.Resource) map[string]bool {
	out := map[string]bool{}
	if last == nil {
		return out
	}
	tree.Each(last.Resources, func(g *policy.Resource) {
		if n := len(g.Children); g.Kind == policy.Group && n > 0 && nexts[g.Children[n-1].ID] == nil {
			for _, member := range g.Children {
				out[member.ID] = true
			}
		}
	})
	for _, k := range last.Constraints {
		if c := k.Colocation; c != nil && c.Resource != "" && nexts[c.Resource] == nil {
			out[c.With] = true
		}
	}
	return out
}

// untriedForeign finds the new and changed primitives whose agents others wrote, in a cluster that has services
// already. Such an agent may fail to stop what it has failed to start, for the same wrong parameter.
func untriedForeign(last, next *policy.Config, olds map[string]*policy.Resource) []Untried {
	if last == nil || !slices.ContainsFunc(last.Resources, func(r policy.Resource) bool { return r.Class != "stonith" }) {
		return nil
	}
	var out []Untried
	tree.EachPrimitive(next.Resources, func(r, _ *policy.Resource) {
		if own := static.Expanded(r, next); own.Class == "ocf" || own.Class == "lsb" {
			if old := olds[r.ID]; old == nil || !sameParams(static.Expanded(old, last), own) {
				out = append(out, Untried{Resource: r.ID, Changed: old != nil})
			}
		}
	})
	return out
}

func sameParams(a, b *policy.Resource) bool {
	return slices.EqualFunc(a.Params, b.Params, func(a, b policy.NVSet) bool {
		return slices.EqualFunc(a.Pairs, b.Pairs, func(a, b policy.Pair) bool { return a.Name == b.Name && a.Value == b.Value })
	})
}
