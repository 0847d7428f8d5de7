package history

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// reasons are those of an order, as they read when it has been carried out.
func reasons(s *state.State, a *policy.Action) string {
	var texts []string
	move := moveBehind(s, a)
	for _, r := range a.Reasons {
		text := because(s, a.Task, r)
		kept := s.Settings.Moves[strings.TrimPrefix(r.Object, "move-")]
		switch {
		case r.Object == "move-"+kept.Resource && (kept.Returns || kept.Holds): // no constraint that anybody wrote
			if text = ""; a.Task == policy.TaskPromote {
				text = "it was promoted there before its restart"
			}
		case r.Rule == "node-lost" && a.Task == policy.TaskStart && a.HistoryID != a.Resource && strings.Contains(a.Resource, ":"):
			text = wasNotRunning // instances that are alike swap their numbers: it may never have run on the lost node
		case r.Rule == "placement" && a.Task == policy.TaskStart && move.Node == "" && awaited(s, a):
			text = "it had to stop there, and can run again"
		case r.Rule == "placement" && a.Task == policy.TaskStart && move.Node == "" && banJustEnded(s, a):
			text = "the ban from " + a.Node + " has run out"
		case move.Node != "" && (r.Rule == "placement" || r.Rule == "promotion" || r.Rule == "location" && begins(a.Task)), // it outweighs these
			move.Node != "" && strings.HasSuffix(r.Text, ", which is on "+move.Node):
			text = strings.TrimSuffix(move.Resource+" is being moved to "+move.Node+" by "+move.By, " by ")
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
		ago := milli(s.Clock).Sub(time.Unix(r.Expires, 0))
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

const wasNotRunning = "it is to run, and was not running"

// plainer rewords reasons that speak of scores and instances.
var plainer = []struct {
	engine *regexp.Regexp
	words  string
}{
	{regexp.MustCompile(`^no node scores better than (\S+) \(\S+\)$`), wasNotRunning},
	{regexp.MustCompile(`^(\S+) scores (\S+), (\S+) (\S+)$`), "$1 is preferred to $3 (score $2 against $4)"},
	{regexp.MustCompile(`^\S+ is preferred on (\S+)$`), "the promoted role goes to $1"},
}

// because words a reason for the past. The engine gives it for the plan, in which the node is still
// to be fenced and the other resource still to be started.
func because(s *state.State, task string, r policy.Reason) string {
	begins := begins(task)
	switch {
	case begins && r.Rule == "node-lost" && strings.HasPrefix(r.Text, "node "+r.Object+" is unclean"):
		switch n := s.Nodes[r.Object]; {
		case n == nil || n.Phase == state.PhaseLost:
		case n.Fenced:
			return "it ran on " + r.Object + ", which has been fenced"
		default:
			return "it ran on " + r.Object + ", which was lost for a while"
		}
		return "it ran on " + r.Object + ", which is lost"
	case r.Rule == "unprotected" && strings.HasPrefix(r.Text, "as soon as"):
		return "it waited for the fence device " + r.Object
	case r.Rule == "placement" || r.Rule == "promotion":
		for _, p := range plainer {
			if p.engine.MatchString(r.Text) {
				return p.engine.ReplaceAllString(r.Text, p.words)
			}
		}
	case r.Rule != "requires":
	case begins && r.Text == r.Object+" has to be promoted":
		return "it waited for the promotion of " + r.Object
	case !begins && r.Text == r.Object+" has to be promoted":
		return "it needs the promoted instance of " + r.Object + ", and that is promoted anew"
	case !begins && r.Text == r.Object+" has to be demoted":
		return "it needs the promoted instance of " + r.Object + ", which has to be demoted"
	case begins && r.Text == r.Object+" has to start":
		return "it waited for " + r.Object + ", which has started"
	case !begins && r.Text == r.Object+" has to start":
		return "it needs " + r.Object + ", which has to be started again"
	case !begins && r.Text == r.Object+" cannot start":
		return "it needs " + r.Object + ", which could not start at that time"
	case !begins && r.Text == r.Object+" has to stop":
		return "it needs " + r.Object + ", which has to stop"
	}
	return r.Text
}

// whyFenced says that it was the stop, where a node is fenced because a resource failed there.
func whyFenced(n *state.Node, why string) string {
	instance, found := strings.CutSuffix(why, " failed there")
	if !found || n == nil {
		return why
	}
	for _, name := range []string{instance, state.BaseName(instance)} {
		if _, failed := n.Failures[name+"#stop_0"]; failed {
			return state.BaseName(instance) + " could not be stopped there"
		}
	}
	return why
}
