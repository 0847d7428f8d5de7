package decide

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// promotionTries is how often a promotion may fail on a node before another node gets its turn.
const promotionTries = 3

// turnsFor is how long a failed promotion decides whose turn it is. Later the scores choose again among
// the nodes where it has failed too often, since they tell who has the best data.
const turnsFor = time.Hour

const (
	ruleFailedTooOften = "failed-too-often"
	promoteRecord      = policy.TaskPromote + "_0" // how a failed promotion is kept, see state.Failure
)

// passesOver reports whether a node where a primitive's promotion keeps failing has to let others go first. That is
// so when the plan would try again on such a node: the one with the best score would be tried for ever.
//
// Invariant: a node where the primitive is promoted now is never passed over.
func passesOver(s *state.State, plan *policy.Plan, primitive, node string) bool {
	return !slices.Contains(PromotedOn(plan.Current, map[string]bool{primitive: true}), node) &&
		slices.ContainsFunc(plan.Actions, func(a policy.Action) bool {
			return a.Task == policy.TaskPromote && a.Kind == policy.ResourceAction && state.BaseName(a.Resource) == primitive &&
				failedPromotions(s.Nodes[a.Node], primitive).Count >= promotionTries
		})
}

// failingPromotions are the primitives whose promotion has failed too often on a node.
func failingPromotions(n *state.Node) (out []string) {
	for key := range n.Failures {
		instance, op, _ := strings.Cut(key, "#")
		if name := state.BaseName(instance); op == promoteRecord && failedPromotions(n, name).Count >= promotionTries {
			out = append(out, name)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// takeTurns lifts bans of the resources that they leave without a primary. Any of those nodes may be the one that
// has been mended.
func takeTurns(s *state.State, bans []ban, harmed map[*policy.Resource]bool, now time.Time) []ban {
	nodes := map[string][]string{}
	for _, b := range bans {
		nodes[b.Resource] = append(nodes[b.Resource], b.Node)
	}
	return slices.DeleteFunc(bans, func(b ban) bool {
		return harmed[b.top] && !slices.Contains(nextTurn(s, b.Resource, nodes[b.Resource], now), b.Node)
	})
}

// failingPromotion are the nodes where the promotion of a primitive has failed too often, by name.
func failingPromotion(s *state.State, primitive string) []string {
	return slices.DeleteFunc(mapkeys.Sorted(s.Nodes), func(node string) bool { return failedPromotions(s.Nodes[node], primitive).Count < promotionTries })
}

// nextTurn returns some nodes without those whose turn it is: all whose failures are old, or else the one
// that has waited longest. The log tells the order, which the nodes' clocks may not.
func nextTurn(s *state.State, primitive string, nodes []string, now time.Time) []string {
	recent := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool {
		return now.Sub(time.Unix(failedPromotions(s.Nodes[node], primitive).Last, 0)) > turnsFor
	})
	if len(recent) < len(nodes) {
		return recent
	}
	first := slices.MinFunc(nodes, func(a, b string) int {
		return cmp.Compare(lastFailedAt(s.Nodes[a], primitive), lastFailedAt(s.Nodes[b], primitive))
	})
	return slices.DeleteFunc(recent, func(node string) bool { return node == first })
}

// lastFailedAt is the log index of a primitive's last failure on a node.
func lastFailedAt(n *state.Node, primitive string) (index int64) {
	for instance, h := range n.History {
		if state.BaseName(instance) != primitive {
			continue
		}
		for id, r := range h.Records {
			if state.IsLastFailure(id) {
				index = max(index, r.CallID)
			}
		}
	}
	return index
}

// TakingTurns are the nodes where the promotion of a primitive has failed too often, if the node on
// which it is tried is one of them.
func TakingTurns(s *state.State, primitive, node string) []string {
	if failedPromotions(s.Nodes[node], primitive).Count < promotionTries {
		return nil
	}
	return failingPromotion(s, primitive)
}

// TellPassedOver says of promotions where they have failed too often. The engine sees only that a node
// has the best score of those that are left.
func TellPassedOver(s *state.State, actions []policy.Action) {
	for i := range actions {
		a := &actions[i]
		if a.Task != policy.TaskPromote || a.Kind != policy.ResourceAction {
			continue
		}
		nodes := failingPromotion(s, state.BaseName(a.Resource))
		if len(nodes) == 0 || slices.Equal(nodes, []string{a.Node}) {
			continue
		}
		why := policy.Reason{Rule: "promotion", Object: a.Resource, Text: "its promotion has failed too often on " + strings.Join(nodes, ", ")}
		if slices.Contains(nodes, a.Node) {
			why.Text += ", and the next attempt is on " + a.Node
		}
		a.Reasons = append(slices.DeleteFunc(slices.Clone(a.Reasons), func(r policy.Reason) bool { return r.Rule == why.Rule }), why)
	}
}

// PassedOver says why the parts of a resource are not promoted on a node while another node can be.
func PassedOver(s *state.State, resource, node string) []policy.Reason {
	var out []policy.Reason
	for _, name := range mapkeys.Sorted(state.Descendants(state.FindResource(s.Config.Policy, resource))) {
		if failedPromotions(s.Nodes[node], name).Count >= promotionTries {
			out = append(out, passedOver(s.Nodes[node], name))
		}
	}
	return out
}

func passedOver(n *state.Node, name string) policy.Reason {
	return policy.Reason{
		Rule: ruleFailedTooOften, Object: name,
		Text: fmt.Sprintf("the promotion of %s failed %d times on %s, so other nodes are preferred: 'crm resource cleanup %[1]s' resets this", name, failedPromotions(n, name).Count, n.Name),
	}
}

// failedPromotions sums up those of a primitive's instances on a node.
func failedPromotions(n *state.Node, primitive string) (sum state.Failure) {
	if n == nil {
		return sum
	}
	for key, f := range n.Failures {
		if instance, op, _ := strings.Cut(key, "#"); op == promoteRecord && state.BaseName(instance) == primitive {
			sum.Count, sum.Last = sum.Count+f.Count, max(sum.Last, f.Last)
		}
	}
	return sum
}
