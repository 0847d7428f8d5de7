package state

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/policy"
)

// A resource that fails on a node takes along what it is colocated or grouped with. That is right
// for one that has worked. A new one mostly fails for a mistake, and would drag a healthy service
// through all nodes.
//
// Invariant: a resource that was added beside an existing one, and has never run for a minute,
// does not move that one by failing. Nor does a colocated one, or the last of a group, that has not
// run for a minute with its new parameters. The exception is one that runs for a while before it fails, and
// has a migration-threshold of its own: that says what such failures are to do.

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
	// Changed says that it has run, with other parameters.
	Changed bool `json:"changed,omitempty"`
	// Since is when it was changed or began to run, in Unix milliseconds; 0 if it has failed since.
	Since int64 `json:"since,omitempty"`
	// Node is where it has started since then, if it has.
	Node string `json:"node,omitempty"`
	// Lived says that it had run for more than a moment when it failed last.
	Lived bool `json:"lived,omitempty"`
}

// untried finds the new primitives of the next configuration that follow existing resources: at
// the end of a group, or by a mandatory colocation. It finds the changed ones in such places too.
func untried(last, next *policy.Config) []Untried {
	olds, _ := index(last)
	nexts, _ := index(next)
	replaced := lostFollower(last, nexts)
	var out []Untried
	add := func(tied *policy.Resource) {
		var parts []Untried
		allNew := true
		eachResource([]policy.Resource{*tied}, func(r *policy.Resource) {
			if allNew = allNew && olds[r.ID] == nil; r.Kind == policy.Primitive {
				parts = append(parts, Untried{Resource: r.ID, Tied: tied.ID})
			}
		})
		if allNew {
			out = append(out, parts...)
		}
	}
	addChanged := func(tied *policy.Resource) {
		eachPrimitive([]policy.Resource{*tied}, func(r, _ *policy.Resource) {
			if old := olds[r.ID]; old != nil && !sameParams(expanded(old, last), expanded(r, next)) {
				out = append(out, Untried{Resource: r.ID, Tied: tied.ID, Changed: true})
			}
		})
	}
	eachResource(next.Resources, func(g *policy.Resource) {
		if g.Kind != policy.Group {
			return
		}
		if n := len(g.Children); n > 1 {
			addChanged(&g.Children[n-1])
		}
		end := len(g.Children)
		for end > 0 && olds[g.Children[end-1].ID] == nil {
			end--
		}
		for i := end; end > 0 && !replaced[g.Children[end-1].ID] && i < len(g.Children); i++ {
			add(&g.Children[i])
		}
	})
	for _, k := range next.Constraints {
		if c := k.Colocation; c != nil && strings.TrimPrefix(c.Score, "+") == "INFINITY" && olds[c.With] != nil && nexts[c.Resource] != nil {
			if !replaced[c.With] {
				add(nexts[c.Resource])
			}
			addChanged(nexts[c.Resource])
		}
	}
	return append(out, untriedForeign(last, next, olds)...)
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
	}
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
		if !elsewhere {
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
		passed := u.Since != 0 && t.c.At-u.Since >= trial.Milliseconds()
		if !passed && (u.Resource != name || !update(&u)) {
			left = append(left, u)
		}
	}
	if t.s.Untried = left; len(left) == 0 {
		t.s.Untried = nil
	}
}

// failedUntried names what is tied to an existing resource and has failed before its trial was over.
func (s *State) failedUntried() map[string]bool {
	if len(s.Untried) == 0 {
		return nil
	}
	failing := map[string]bool{}
	for _, n := range s.Nodes {
		for instance, h := range n.History {
			if _, hasFailed := h.Records[lastFailureID(instance)]; hasFailed {
				failing[BaseName(instance)] = true
			}
		}
	}
	out := map[string]bool{}
	for _, u := range s.Untried {
		if u.Tied == "" || !failing[u.Resource] {
			continue
		}
		if r := FindResource(s.Config.Policy, u.Resource); !u.Lived || r == nil || metaOf(r, &policy.Config{}, "migration-threshold") == "" {
			out[u.Tied] = true
		}
	}
	return out
}

// OnTrial names the primitives whose failures move nothing now because of their trial.
func (s *State) OnTrial() map[string]bool {
	tied, out := s.failedUntried(), map[string]bool{}
	for _, u := range s.Untried {
		if !tied[u.Tied] {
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
