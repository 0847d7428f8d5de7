package history

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// outweighed are the rules that say nothing beside an operator's move.
var outweighed = []string{"placement", "promotion", "colocation", "colocation-preference"}

// reasons are those of an order, as they read when it has been carried out.
func reasons(s *state.State, a *policy.Action) string {
	var texts []string
	move := moveBehind(s, a)
	for _, r := range a.Reasons {
		text := inPastTense(s, a.Task, withCase(r))
		kept := s.Settings.Moves[strings.TrimPrefix(r.Object, "move-")]
		switch {
		case r.Object == "move-"+kept.Resource && (kept.Returns || kept.Holds): // no constraint that anybody wrote
			if text = ""; a.Task == policy.TaskPromote {
				text = "the resource was promoted on this node before its restart"
			}
		case r.Rule == "failed": // the failure has a line of its own
			text = "it had failed"
		case r.Rule == "node-lost" && a.Task == policy.TaskStart && a.HistoryID != a.Resource && strings.Contains(a.Resource, ":"):
			text = wasNotRunning // instances that are alike swap their numbers: it may never have run on the lost node
		case r.Rule == "placement" && a.Task == policy.TaskStart && move.Node == "" && awaited(s, a):
			text = "the resource was stopped temporarily, and can run on this node again"
		case r.Rule == "placement" && a.Task == policy.TaskStart && move.Node == "" && banJustEnded(s, a):
			text = "the ban from " + a.Node + " has expired"
		case move.Node != "" && (slices.Contains(outweighed, r.Rule) || r.Rule == "location" && begins(a.Task)):
			if text = move.Resource + " is being moved to " + move.Node; move.By != "" {
				text += " by " + move.By
			}
		case r.Rule == "target-role" && a.Task == policy.TaskStop: // that what it needs stops too adds nothing
			return strings.Join(append(texts, text), "; ")
		}
		if text != "" && !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	return strings.Join(texts, "; ")
}

// awaited says whether an action's resource was stopped on that node in order to start again.
func awaited(s *state.State, a *policy.Action) bool {
	n := s.Nodes[a.Node]
	return n != nil && slices.Contains(n.Awaited, state.BaseName(a.Resource))
}

// justNow is how long after a change an order counts as its consequence.
const justNow = 5 * time.Second

// banJustEnded says whether a ban that kept an action's resource from its node has just run out. That
// is no entry of the log.
func banJustEnded(s *state.State, a *policy.Action) bool {
	return slices.ContainsFunc(s.Settings.Rules, func(r state.ManualRule) bool {
		ago := lookup.Time(s.Clock).Sub(time.Unix(r.Expires, 0))
		return r.Node == a.Node && strings.HasPrefix(r.Score, "-") && ago >= 0 && ago < justNow && control.Related(s, r.Resource)[state.BaseName(a.Resource)]
	})
}

// moveBehind is the operator's move that an action serves, if any. The engine sees only a score,
// and for the other members of a group not even whose it is.
func moveBehind(s *state.State, a *policy.Action) state.Move {
	for _, name := range slices.Sorted(maps.Keys(s.Settings.Moves)) {
		m := s.Settings.Moves[name]
		if !m.Returns && !m.Holds && begins(a.Task) == (a.Node == m.Node) && control.Related(s, name)[state.BaseName(a.Resource)] {
			return m
		}
	}
	return state.Move{}
}

func begins(task string) bool {
	return task == policy.TaskStart || task == policy.TaskPromote || task == policy.TaskMigrateFrom
}

const wasNotRunning = "it should run, and was not running"

// inPastTense words a reason for the history. The engine gives it for the plan, in which the node is still
// to be fenced and the other resource still to be started.
func inPastTense(s *state.State, task string, r policy.Reason) string {
	switch begins := begins(task); {
	case r.Case == policy.CaseUnclean && begins:
		switch n := s.Nodes[r.Object]; {
		case n == nil || n.Phase == state.PhaseLost:
			return "it ran on " + r.Object + ", which is lost"
		case n.Fenced:
			return "it ran on " + r.Object + ", which has been fenced"
		}
		return "it ran on " + r.Object + ", which was temporarily lost"
	case r.Case == policy.CaseDeviceStarts:
		return "it waited for the fence device " + r.Object
	case r.Case == policy.CaseNotRunning:
		return wasNotRunning
	case r.Case == policy.CaseOutscored:
		return r.Object + " is preferred (" + r.Text + ")"
	case r.Case == policy.CasePromotedOn:
		return "the promoted role goes to " + r.Node
	case r.Case == policy.CasePromote && begins:
		return "it waited for the promotion of " + r.Object
	case r.Case == policy.CaseStart && begins:
		return "it waited for " + r.Object + ", which has started"
	case begins:
	case r.Case == policy.CasePromote:
		return "it needs the promoted instance of " + r.Object + ", which is being promoted again"
	case r.Case == policy.CaseDemote:
		return "it needs the promoted instance of " + r.Object + ", which has to be demoted"
	case r.Case == policy.CaseStart:
		return "it needs " + r.Object + ", which has to be started again"
	case r.Case == policy.CaseStop:
		return "it needs " + r.Object + ", which has to stop"
	}
	return r.Text
}

// failedStop is the reason of a fencing that a failed stop has caused, and "" for any other.
func failedStop(s *state.State, n *state.Node) string {
	if n == nil {
		return ""
	}
	inForce := s.InForce()
	for _, key := range mapkeys.Sorted(n.Failures) {
		instance, stop := strings.CutSuffix(key, "#stop_0")
		if !stop {
			continue
		}
		cause := state.CauseOf(inForce, instance)
		if slices.ContainsFunc(s.FencedFor, func(f state.FencedFor) bool { return f.Node == n.Name && f.Boot == n.Boot && f.Cause == cause }) {
			return state.BaseName(instance) + " could not be stopped there"
		}
	}
	return ""
}
