package decide

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

const (
	// massLossNodes is the size of the smallest cluster in which fencing is ever slowed.
	massLossNodes = 16
	// massLossSpread is how far apart the losses from one fault may be detected.
	massLossSpread = 10 * time.Second
	// defaultFenceInterval fences half of a large cluster in about 100 s, which outlasts a switch's reconvergence.
	defaultFenceInterval = 10 * time.Second
)

// FenceRate is the number of nodes whose fencing may begin within an interval after a mass loss.
type FenceRate struct {
	Nodes    int
	Interval time.Duration // 0: unlimited
}

// FenceRateOf returns the rate for a cluster: a twentieth of its nodes, and at least two.
func FenceRateOf(s *state.State) FenceRate {
	if len(s.Nodes) < massLossNodes {
		return FenceRate{}
	}
	rate := FenceRate{Nodes: max(2, (len(s.Nodes)+19)/20), Interval: defaultFenceInterval}
	if v := state.Option(s.Config.Policy, "mass-fencing-interval"); v != "" {
		if d, err := fencing.ParseDuration(v); err == nil {
			rate.Interval = d
		}
	}
	return rate
}

// FenceQueue returns the lost nodes whose fencing is subject to the [FenceRate], most urgent first. It is empty
// unless there is a mass loss: more than a third of the nodes fell silent together. silent reports the members
// that the failure detector misses, because their losses reach the log one at a time.
//
// A node with a watchdog promise is never queued. It stops its resources or resets itself once it is lost, so waiting saves nothing.
func FenceQueue(s *state.State, plan *policy.Plan, silent func(node string) bool) []string {
	if FenceRateOf(s).Interval <= 0 {
		return nil
	}
	var queue []string
	var lostAt []int64
	targets := map[string]string{} // by action ID
	for i := range plan.Actions {
		a := &plan.Actions[i]
		if a.Kind != policy.FenceAction || a.Task == policy.TaskOn || s.Fencing[a.Node] != nil {
			continue
		}
		if n := s.Nodes[a.Node]; n != nil && n.Phase == state.PhaseLost && n.Watchdog.TimeoutMS == 0 {
			queue, lostAt, targets[a.ID] = append(queue, n.Name), append(lostAt, n.Since), n.Name
		}
	}
	if len(queue) == 0 || 3*affectedNodes(s, slices.Min(lostAt), silent) <= len(s.Nodes) {
		return nil
	}
	urgency := fenceUrgency(plan, targets)
	slices.SortFunc(queue, func(a, b string) int { return cmp.Or(cmp.Compare(urgency[b], urgency[a]), cmp.Compare(a, b)) })
	return queue
}

// affectedNodes counts the nodes that are silent, or were fenced or have rejoined since the first queued node was
// lost. Without the latter two, the limit would end halfway and the remaining nodes would be fenced together.
func affectedNodes(s *state.State, since int64, silent func(string) bool) (count int) {
	for name, n := range s.Nodes {
		switch {
		case n.Phase == state.PhaseLost,
			n.Phase == state.PhaseMember && (n.Since > since || silent(name)),
			n.Phase == state.PhaseDown && n.Fenced && n.Since >= since-massLossSpread.Milliseconds():
			count++
		}
	}
	return count
}

// fenceUrgency divides each waiting start or promotion among the nodes whose fencing it waits for.
func fenceUrgency(plan *policy.Plan, targets map[string]string) map[string]float64 {
	urgency := map[string]float64{}
	for i := range plan.Actions {
		a := &plan.Actions[i]
		if a.Kind == policy.PseudoAction || a.Task != policy.TaskStart && a.Task != policy.TaskPromote {
			continue
		}
		awaited := slices.DeleteFunc(slices.Clone(a.After), func(id string) bool { return targets[id] == "" })
		for _, id := range awaited {
			urgency[targets[id]] += 1 / float64(len(awaited))
		}
	}
	return urgency
}
