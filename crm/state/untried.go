package state

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// A resource that fails on a node takes along what it is colocated or grouped with. That is right
// for one that has worked. A new one mostly fails for a mistake, and would drag a healthy service
// through all nodes.
//
// Invariant: a resource that was added beside an existing one, or tied to it later, and has not run for a minute,
// does not move that one by failing. Nor does a colocated one, or the last of a group, that has not
// run for a minute with its new parameters. The exception is one that runs for a while before it fails, and
// has a migration-threshold of its own: that says what such failures are to do. While it works, a failure on another
// node keeps the existing one from going there, as at any other time.

// trial is how long a new resource must run to count as working. The start of a unit succeeds even
// if its program ends at once.
const trial = time.Minute

// shortLife is how soon a resource ends that has not worked at all, as when its port is taken.
const shortLife = 5 * time.Second

// Untried is a primitive that has not run yet as it is configured now.
type Untried struct {
	Resource string `json:"resource"`
	// Tied is the primitive itself, or the group or clone around it: what is tied to the existing
	// resource. It is "" in an entry that is only for [State.NeverStarted].
	Tied string `json:"tied"`
	// Apart says that the tie keeps the two from one node.
	Apart bool `json:"apart,omitempty"`
	// Changed says that it has run, with other parameters.
	Changed bool `json:"changed,omitempty"`
	// Since is when it was changed or began to run, in Unix milliseconds; 0 if it has failed since.
	Since int64 `json:"since,omitempty"`
	// Node is where it has started since then, if it has.
	Node string `json:"node,omitempty"`
	// Lived says that it had run for more than a moment when it failed last.
	Lived bool `json:"lived,omitempty"`
}

// untried finds the primitives that begin to follow existing resources with the next configuration: at
// the end of a group, or by a colocation. It finds the changed ones in such places too, and
// the same for what is kept apart from an existing resource.
func untried(last, next *policy.Config) []Untried {
	if last == nil {
		return nil
	}
	olds, oldTop := index(last)
	nexts, nextTop := index(next)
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
		eachPrimitive([]policy.Resource{*tied}, func(r, _ *policy.Resource) {
			old := olds[r.ID]
			if changed := old != nil && !sameParams(expanded(old, last), expanded(r, next)); changed || newTie {
				out = append(out, Untried{Resource: r.ID, Tied: tied.ID, Apart: apart, Changed: changed})
			}
		})
	}
	eachResource(next.Resources, func(g *policy.Resource) {
		first := slices.IndexFunc(g.Children, func(r policy.Resource) bool { return olds[r.ID] != nil })
		if g.Kind != policy.Group || first < 0 {
			return
		}
		end := len(g.Children)
		for oldTop[g.Children[end-1].ID] != oldTop[g.Children[first].ID] {
			end--
		}
		for i := end; i < len(g.Children); i++ {
			add(&g.Children[i], !replaced[g.Children[end-1].ID], false)
		}
		if end > 1 && end == len(g.Children) {
			add(&g.Children[end-1], false, false)
		}
	})
	before := map[Tie]bool{}
	for _, tie := range Ties(last) {
		before[tie] = true
	}
	followers := map[string][]*policy.Resource{} // of new resources, by top-level resource
	for _, tie := range Ties(next) {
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

// creditRuns counts the time for which a resource has run already towards the trial that a new tie begins.
func (s *State) creditRuns(list []Untried) []Untried {
	if len(list) == 0 {
		return list
	}
	runs := map[string]Untried{}
	for _, node := range mapkeys.Sorted(s.Nodes) {
		for instance, h := range s.Nodes[node].History {
			r, _ := h.LastRecord(instance)
			since, name := max(r.LastChange*1000, 1), BaseName(instance)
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
	eachResource(last.Resources, func(g *policy.Resource) {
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
	eachPrimitive(next.Resources, func(r, _ *policy.Resource) {
		if own := expanded(r, next); own.Class == "ocf" || own.Class == "lsb" {
			if old := olds[r.ID]; old == nil || !sameParams(expanded(old, last), own) {
				out = append(out, Untried{Resource: r.ID, Changed: old != nil})
			}
		}
	})
	return out
}

// NeverStarted says whether a primitive has not worked yet as it is configured, and nothing but a failed
// start of it is known on a node.
func (s *State) NeverStarted(primitive string, n *Node) bool {
	found := false
	for name, h := range n.History {
		if BaseName(name) != primitive {
			continue
		}
		if h.Last != nil || n.Failures[name+"#start_0"].Count == 0 {
			return false
		}
		found = true
	}
	return found && slices.ContainsFunc(s.Untried, func(u Untried) bool { return u.Resource == primitive && u.Tied == "" && u.Since == 0 })
}

// RecoveryHeldBy names a resource that has failed on the node since the start of one in its trial was ordered,
// and that comes before it in a group or an order: its restart waits for that start. It is "" if there is none.
func (s *State) RecoveryHeldBy(start *Operation) string {
	n, name := s.Nodes[start.Node], BaseName(start.Action.Resource)
	if n == nil {
		return ""
	}
	var failed []string
	for key := range n.Failures {
		instance, _, _ := strings.Cut(key, "#")
		if h := n.History[instance]; h != nil && h.Records[lastFailureID(instance)].CallID > int64(start.Index) && BaseName(instance) != name {
			failed = append(failed, BaseName(instance))
		}
	}
	if len(failed) == 0 || !slices.ContainsFunc(s.Untried, func(u Untried) bool { return u.Resource == name && u.Tied != "" && !u.Apart }) {
		return ""
	}
	all, tops := index(s.Config.Policy)
	before := []*policy.Resource{all[tops[name]]}
	for _, k := range s.Config.Policy.Constraints {
		if o := k.Order; o != nil && tops[o.Then] == tops[name] && all[o.First] != nil {
			before = append(before, all[tops[o.First]])
		}
	}
	slices.Sort(failed)
	for _, other := range failed {
		if slices.Contains(before, all[tops[other]]) {
			return other
		}
	}
	return ""
}

func sameParams(a, b *policy.Resource) bool {
	return slices.EqualFunc(a.Params, b.Params, func(a, b policy.NVSet) bool {
		return slices.EqualFunc(a.Pairs, b.Pairs, func(a, b policy.Pair) bool { return a.Name == b.Name && a.Value == b.Value })
	})
}

// noteUntried adds those of a new configuration, and forgets those that it does not have.
func (t *transition) noteUntried(added []Untried) {
	if len(t.s.Untried)+len(added) == 0 {
		return
	}
	all, _ := index(t.s.Config.Policy)
	added = slices.Clone(added)
	for i, u := range added {
		if u.Changed && u.Tied != "" { // a change that needs no restart must not leave it on trial for ever
			added[i].Since = t.c.At
		}
		added[i].Since = min(added[i].Since, t.c.At) // a node's clock may be ahead
	}
	added = slices.DeleteFunc(added, t.passed)
	seen := map[Untried]bool{}
	t.s.Untried = slices.DeleteFunc(slices.Concat(added, t.s.Untried), func(u Untried) bool { // a second change begins the trial anew
		u.Since, u.Node, u.Lived = 0, "", false
		twice := seen[u]
		seen[u] = true
		return twice || all[u.Resource] == nil
	})
}

// tried notes that an instance runs, which begins its trial. A changed one may still run with its old
// parameters, so for it only a start or a reload counts.
func (t *transition) tried(instance, node string, begun bool) {
	t.updateUntried(instance, func(u *Untried) (over bool) {
		if u.Changed && begun || !u.Changed && u.Since == 0 {
			u.Since, u.Node = t.c.At, node
		}
		return u.Changed && begun && u.Tied == ""
	})
}

// triedInVain notes a failure. A trial that is not over begins anew with the next start. It ends if a start fails
// after the resource has run on another node without a failure: then the fault is this node's.
func (t *transition) triedInVain(instance, node, task string) {
	t.updateUntried(instance, func(u *Untried) bool {
		elsewhere := u.Node != "" && u.Node != node
		untested := u.Changed && u.Tied != "" && u.Node == "" && task == policy.TaskMonitor // a probe, before any start with the new parameters
		if !elsewhere && !untested {
			if u.Since != 0 || task == policy.TaskStart { // else the same death is reported again
				u.Lived = u.Since != 0 && task != policy.TaskStart && t.c.At-u.Since >= shortLife.Milliseconds()
			}
			u.Since, u.Node = 0, ""
		}
		return elsewhere && task == policy.TaskStart
	})
}

// updateUntried ends all trials that have lasted long enough, and then updates those of an instance.
func (t *transition) updateUntried(instance string, update func(*Untried) (over bool)) {
	if len(t.s.Untried) == 0 {
		return
	}
	left, name := make([]Untried, 0, len(t.s.Untried)), BaseName(instance)
	for _, u := range t.s.Untried {
		if !t.passed(u) && (u.Resource != name || !update(&u)) {
			left = append(left, u)
		}
	}
	if t.s.Untried = left; len(left) == 0 {
		t.s.Untried = nil
	}
}

func (t *transition) passed(u Untried) bool {
	return u.Since != 0 && t.c.At-u.Since >= trial.Milliseconds()
}

// FailingApart names what is kept apart from an existing resource and has failed before its trial was over.
func (s *State) FailingApart() map[string]bool { return s.failedUntried(true) }

// failedUntried names what is tied to an existing resource and has failed before its trial was over. The
// monitor of a virtual server does not count: a mistake in its parameters would only have degraded it.
func (s *State) failedUntried(apart bool) map[string]bool {
	if len(s.Untried) == 0 {
		return nil
	}
	failedOn := map[string][]string{}
	for node, n := range s.Nodes {
		for instance, h := range n.History {
			if r, hasFailed := h.Records[lastFailureID(instance)]; hasFailed && (h.Type != VirtualServerType || r.IntervalMS == 0) {
				failedOn[BaseName(instance)] = append(failedOn[BaseName(instance)], node)
			}
		}
	}
	out := map[string]bool{}
	for _, u := range s.Untried {
		if u.Tied == "" || u.Apart != apart || failedOn[u.Resource] == nil || !apart && s.failedOnlyElsewhere(u, failedOn[u.Resource]) {
			continue
		}
		if r := FindResource(s.Config.Policy, u.Resource); !u.Lived || r == nil || metaOf(r, &policy.Config{}, "migration-threshold") == "" {
			out[u.Tied] = true
		}
	}
	return out
}

// failedOnlyElsewhere reports whether a resource on trial works so far, and has failed only on nodes where neither it nor
// what it follows runs. Such failures drive nothing away. They must count, or the others would move there without it.
func (s *State) failedOnlyElsewhere(u Untried, failedOn []string) bool {
	if u.Since == 0 && len(s.Instances(u.Resource)) == 0 || slices.Contains(failedOn, u.Node) {
		return false
	}
	all, tops := index(s.Config.Policy)
	together := Descendants(all[tops[u.Resource]])
	for _, tie := range Ties(s.Config.Policy) {
		if !tie.Apart && tops[tie.Resource] == tops[u.Resource] {
			maps.Copy(together, Descendants(all[tops[tie.With]]))
		}
	}
	for name := range together {
		for node := range s.Instances(name) {
			if slices.Contains(failedOn, node) {
				return false
			}
		}
	}
	return true
}

// OnTrial names the primitives whose failures move nothing now because of their trial.
func (s *State) OnTrial() map[string]bool {
	tied, out := s.failedUntried(false), map[string]bool{}
	for _, u := range s.Untried {
		if u.Apart || !tied[u.Tied] {
			continue
		}
		if r := FindResource(s.Config.Policy, u.Tied); r != nil && metaOf(r, &policy.Config{}, "critical") == "" {
			out[u.Resource] = true
		}
	}
	return out
}

// notCritical gives the named resources critical = false, unless their text says otherwise.
func notCritical(list []policy.Resource, names map[string]bool) []policy.Resource {
	list = slices.Clone(list)
	for i := range list {
		r := &list[i]
		if names[r.ID] {
			r.Meta = append(slices.Clip(r.Meta), policy.NVSet{ID: r.ID + "-untried", Score: "-INFINITY", Pairs: []policy.Pair{{Name: "critical", Value: "false"}}})
		}
		r.Children = notCritical(r.Children, names)
	}
	return list
}
