package drill

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func nodesOf(s *api.Status) (names []string) {
	for _, n := range s.Nodes {
		if !n.Remote {
			names = append(names, n.Name)
		}
	}
	return names
}

func nodeIn(s *api.Status, name string) api.Node {
	if i := slices.IndexFunc(s.Nodes, func(n api.Node) bool { return n.Name == name }); i >= 0 {
		return s.Nodes[i]
	}
	return api.Node{}
}

// whyUnfit returns a reason not to disturb a cluster, or "".
func whyUnfit(s *api.Status) string {
	for _, name := range nodesOf(s) {
		if n := nodeIn(s, name); !n.Online || n.Membership != "up" {
			return name + " is not online"
		}
	}
	switch {
	case len(nodesOf(s)) < 2:
		return "the cluster has only one node"
	case len(s.FenceDoubts) > 0:
		return s.FenceDoubts[0].String()
	case s.Health == api.Failed:
		return "the health is CRITICAL: " + strings.Join(s.Reasons, "; ")
	case s.Options.Maintenance:
		return "the cluster is in maintenance"
	case s.Roll != nil:
		return "a rolling update is unfinished"
	}
	return ""
}

func whyBusy(s *api.Status) string {
	switch {
	case len(s.Fencing) > 0:
		return s.Fencing[0].Target + " is being fenced"
	case len(s.Pending) > 0:
		return s.Pending[0].Text + " has not finished"
	case len(s.Next) > 0:
		return fmt.Sprintf("the %s of %s has not begun", s.Next[0].Task, s.Next[0].Resource)
	}
	return ""
}

// whyUnrecovered explains why a cluster is less able to survive a fault than it was before, or returns "".
func whyUnrecovered(before, now *api.Status) string {
	if why := cmp.Or(whyBusy(now), whyUnfit(now)); why != "" {
		return why
	}
	switch {
	case now.Cluster.Voters < before.Cluster.Voters:
		return "a node has not regained its vote"
	case before.Cluster.Alone == api.AloneReady && now.Cluster.Alone != api.AloneReady:
		return "the two nodes cannot take over from each other yet"
	case len(now.NoTakeover) > len(before.NoTakeover):
		return strings.Join(now.NoTakeover, "; ")
	}
	for _, f := range now.Failures {
		known := func(old api.Failure) bool { return degraded(old) && old.Resource == f.Resource }
		if degraded(f) && !slices.ContainsFunc(before.Failures, known) {
			return failureText(f)
		}
	}
	running := map[string]int{}
	for _, p := range now.Placement {
		if lookup.Running(p) {
			running[state.BaseName(p.Resource)]++
		}
	}
	for _, p := range before.Placement {
		if name := state.BaseName(p.Resource); lookup.Running(p) {
			if running[name]--; running[name] < 0 {
				return name + " has not started again"
			}
		}
	}
	return ""
}

// whyFailed describes what has gone wrong during a step, or returns "".
func whyFailed(s *step, before, now *api.Status) string {
	if len(now.FenceDoubts) > 0 {
		return now.FenceDoubts[0].String()
	}
	for _, name := range nodesOf(before) {
		switch n := nodeIn(now, name); {
		case n.Boot == nodeIn(before, name).Boot && n.Membership != "lost":
		case s.Action != fence:
			return name + " went down"
		case name != s.Node:
			return fmt.Sprintf("%s went down while %s was being fenced: the fence device may control the wrong machine", name, s.Node)
		}
	}
	for _, f := range now.FenceLog {
		if f.Index > before.Index && !f.OK {
			return "fencing failed: " + f.Error
		}
	}
	for _, f := range now.Failures {
		known := func(old api.Failure) bool { return old.Node == f.Node && old.CallID == f.CallID && old.At.Equal(f.At) }
		if !degraded(f) && !slices.ContainsFunc(before.Failures, known) {
			return failureText(f)
		}
	}
	return ""
}

// degraded reports whether a resource runs with a problem that may pass, like a replica that is catching up.
func degraded(f api.Failure) bool { return agents.Code(f.RC).Healthy() != agents.Code(f.RC) }

func failureText(f api.Failure) string {
	if degraded(f) {
		return fmt.Sprintf("%s is degraded on %s: %s", state.BaseName(f.Resource), f.Node, f.Reason)
	}
	return fmt.Sprintf("the %s of %s failed on %s: %s; fix it, then run 'crm resource cleanup %[2]s'", f.Operation, state.BaseName(f.Resource), f.Node, cmp.Or(f.Reason, f.Result))
}
