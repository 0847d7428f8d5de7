package state

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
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

// NeverStarted says whether a primitive has not worked yet as it is configured, and nothing but a failed
// start of it is known on a node.
func (s *State) NeverStarted(primitive string, n *Node) bool {
	found := false
	for name, h := range n.History {
		if tree.BaseName(name) != primitive {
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
	n, name := s.Nodes[start.Node], tree.BaseName(start.Action.Resource)
	if n == nil {
		return ""
	}
	var failed []string
	for key := range n.Failures {
		instance, _, _ := strings.Cut(key, "#")
		if h := n.History[instance]; h != nil && h.Records[lastFailureID(instance)].CallID > int64(start.Index) && tree.BaseName(instance) != name {
			failed = append(failed, tree.BaseName(instance))
		}
	}
	if len(failed) == 0 || !slices.ContainsFunc(s.Untried, func(u Untried) bool { return u.Resource == name && u.Tied != "" && !u.Apart }) {
		return ""
	}
	all, tops := tree.Index(s.Config.Policy)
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

// noteUntried adds those of a new configuration, and forgets those that it does not have.
func (t *transition) noteUntried(added []Untried) {
	if len(t.s.Untried)+len(added) == 0 {
		return
	}
	all, _ := tree.Index(t.s.Config.Policy)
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

// trialFailed notes a failure. A trial that is not over begins anew with the next start. It ends if a start fails
// after the resource has run on another node without a failure: then the fault is this node's.
func (t *transition) trialFailed(instance, node, task string) {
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
	left, name := make([]Untried, 0, len(t.s.Untried)), tree.BaseName(instance)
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
			if r, hasFailed := h.Records[lastFailureID(instance)]; hasFailed && (!balances.of(h.Class, h.Type) || r.IntervalMS == 0) {
				failedOn[tree.BaseName(instance)] = append(failedOn[tree.BaseName(instance)], node)
			}
		}
	}
	out := map[string]bool{}
	for _, u := range s.Untried {
		if u.Tied == "" || u.Apart != apart || failedOn[u.Resource] == nil || !apart && s.failedOnlyElsewhere(u, failedOn[u.Resource]) {
			continue
		}
		if r := tree.FindResource(s.Config.Policy, u.Resource); !u.Lived || r == nil || static.Lookup(r.Meta, "migration-threshold").Any() == "" {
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
	all, tops := tree.Index(s.Config.Policy)
	together := tree.Descendants(all[tops[u.Resource]])
	for _, tie := range tree.Ties(s.Config.Policy) {
		if !tie.Apart && tops[tie.Resource] == tops[u.Resource] {
			maps.Copy(together, tree.Descendants(all[tops[tie.With]]))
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
		if r := tree.FindResource(s.Config.Policy, u.Tied); r != nil && static.Lookup(r.Meta, "critical").Any() == "" {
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
