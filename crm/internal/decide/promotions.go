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

// passOver handles a plan that promotes an instance where that has failed again and again. Without a
// migration-threshold the node with the best score would be tried for ever, while healthy instances
// wait. It decides again with that role forbidden there, until the failures are cleaned up. If that leaves
// no node, those that have failed take turns: any of them may be the one that has been mended.
//
// Invariant: the last node that may be promoted is never passed over, nor one that is promoted now.
func (d *Decision) passOver(s *state.State, again func(*policy.Config) (*policy.Plan, error)) error {
	var tried []string
	for _, a := range d.Plan.Actions {
		if name := state.BaseName(a.Resource); a.Task == policy.TaskPromote && a.Kind == policy.ResourceAction &&
			failedPromotions(s.Nodes[a.Node], name).Count >= promotionTries && !slices.Contains(tried, name) {
			tried = append(tried, name)
		}
	}
	for _, name := range tried {
		top, parts := TopsOf(d.Input.Config)[name], map[string]bool{name: true}
		if top == nil {
			continue
		}
		nodes := slices.DeleteFunc(failingPromotion(s, name), func(node string) bool { return slices.Contains(PromotedOn(d.Plan.Current, parts), node) })
		asMany := func(plan *policy.Plan) bool {
			return len(PromotedOn(plan.Placement, parts)) >= len(PromotedOn(d.Plan.Placement, parts))
		}
		for ; len(nodes) > 0; nodes = nextTurn(s, name, nodes, d.At) {
			var bans []temporaryBan
			for _, node := range nodes {
				at := policy.Location{ID: "promotion-of-" + name + "-failed-on-" + node, Resource: top.ID, Node: node, Role: string(policy.RolePromoted)}
				bans = append(bans, temporaryBan{at, passedOver(name, node, failedPromotions(s.Nodes[node], name).Count)})
			}
			adopted, err := d.tryBans(bans, again, asMany)
			if err != nil {
				return err
			}
			if adopted {
				break
			}
		}
	}
	return nil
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
			why.Text += ", and it is the turn of " + a.Node
		}
		a.Reasons = append(slices.DeleteFunc(slices.Clone(a.Reasons), func(r policy.Reason) bool { return r.Rule == why.Rule }), why)
	}
}

// PassedOver says why the parts of a resource are not promoted on a node while another node can be.
func PassedOver(s *state.State, resource, node string) []policy.Reason {
	var out []policy.Reason
	for _, name := range mapkeys.Sorted(state.Descendants(state.FindResource(s.Config.Policy, resource))) {
		if count := failedPromotions(s.Nodes[node], name).Count; count >= promotionTries {
			out = append(out, passedOver(name, node, count))
		}
	}
	return out
}

func passedOver(name, node string, failures int64) policy.Reason {
	return policy.Reason{
		Rule: "failed-too-often", Object: name,
		Text: fmt.Sprintf("the promotion of %s failed %d times on %s, so other nodes go first: 'crm resource cleanup %[1]s' ends that", name, failures, node),
	}
}

// failedPromotions sums up those of a primitive's instances on a node.
func failedPromotions(n *state.Node, primitive string) (sum state.Failure) {
	if n == nil {
		return sum
	}
	for key, f := range n.Failures {
		if instance, op, _ := strings.Cut(key, "#"); op == policy.TaskPromote+"_0" && state.BaseName(instance) == primitive {
			sum.Count, sum.Last = sum.Count+f.Count, max(sum.Last, f.Last)
		}
	}
	return sum
}
