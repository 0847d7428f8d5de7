package decide

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// gate holds back what must not begin on a node that nobody could fence.
//
// Invariant: a resource that needs fencing (the default for everything but fence devices)
// starts on a node only while all devices of one level that can fence this node work,
// which is known once their start or monitor has succeeded, and were not found to be wrong for
// it ([state.FenceDoubt]). Otherwise, when the node is lost, its resources could never be
// recovered safely. The option fencing-enabled=false switches this off, for laboratories.
//
// A device that has worked and now has no node to run on, or has lost its node, still counts; see standsBy and comesBack.
//
// If the plan itself starts a suitable device, the action is ordered after that start
// instead.
func gate(c *policy.Config, s *state.State, plan *policy.Plan, blocked *[]policy.Blocked) map[string]bool {
	held := map[string]bool{}
	holdKept(s, plan, held, blocked)
	holdForUnseen(c, s, plan, held, blocked)
	holdMountedAside(s, plan, held, blocked)
	holdUnfencing(s, plan, held, blocked)
	unfenceBeforeFencing(s, plan)
	awaitOwners(c, s, plan, held, blocked)
	awaitTickets(c, s, plan, held, blocked)
	awaitFiles(s, plan, held, blocked)
	if !FencingEnabled(c) {
		return held
	}
	exposures := map[string][]Exposure{} // by node: one, or none
	unprotected := map[string]bool{}
	devices := lasting(plan)
	for i := range plan.Actions {
		a := &plan.Actions[i]
		if a.Kind != policy.ResourceAction || !Begins(a.Task) || !a.Protected {
			continue
		}
		node := home(a)
		if _, known := exposures[node]; !known {
			exposures[node] = exposed(c, evidenceOf(s), plan, devices, []string{node})
		}
		if len(exposures[node]) > 0 {
			unprotected[a.ID] = true
		}
	}
	if len(unprotected) == 0 {
		return held
	}
	w := awaitedDevices(s, plan, unprotected)
	for i := range plan.Actions {
		a := &plan.Actions[i]
		if !unprotected[a.ID] {
			w.follows(a)
			continue
		}
		e := &exposures[home(a)][0]
		if w.await(a, e) {
			continue
		}
		held[a.ID] = true
		*blocked = append(*blocked, policy.Blocked{
			Resource: a.Resource, Node: a.Node, Task: a.Task,
			Reasons: []policy.Reason{{Rule: "unprotected", Object: home(a), Text: e.Text}},
		})
	}
	w.sort() // a plan that was merged from several decisions lists its unfencings too early
	w.spareRestarts(unprotected, held, blocked)
	w.sort()
	return held
}

// lasting returns the current placements without the fence devices that the plan stops. A device that
// restarts with other parameters or on another node may not work afterwards.
func lasting(plan *policy.Plan) []policy.Placement {
	stops := map[string]bool{}
	for i := range plan.Actions {
		if a := &plan.Actions[i]; a.Class == "stonith" && a.Task == policy.TaskStop {
			stops[a.Resource+" "+a.Node] = true
		}
	}
	if len(stops) == 0 {
		return plan.Current
	}
	return slices.DeleteFunc(slices.Clone(plan.Current), func(p policy.Placement) bool { return stops[p.Resource+" "+p.Node] })
}

// home returns the node on which the resource runs after the action. For migrate_to, which
// is executed on the source node, that is the target.
func home(a *policy.Action) string {
	if a.Task == policy.TaskMigrateTo {
		return a.MigrateTarget
	}
	return a.Node
}

// FencingEnabled says whether the configuration asks for fencing; it does unless
// it is switched off by name, or no resource needs it.
func FencingEnabled(c *policy.Config) bool {
	for _, name := range []string{"fencing-enabled", "stonith-enabled"} {
		switch strings.ToLower(state.Option(c, name)) {
		case "false", "off", "no", "n", "0":
			return false
		case "":
			continue
		}
		return true
	}
	return !static.FencingUnneeded(c)
}

// FencingSuspended says why the cluster fences nobody by itself now, or "".
func FencingSuspended(s *state.State) string {
	switch {
	case static.FencingUnneeded(s.Config.Policy):
		return "there is no fence device"
	case !FencingEnabled(s.Config.Policy):
		return "fencing is switched off (fencing-enabled=false)"
	case s.InMaintenance():
		return "the cluster is in maintenance"
	}
	return ""
}

// Unprotected says why no working fence device could fence a node, or "".
func (d *Decision) Unprotected(node string) string {
	if d.Input.Config == nil {
		return "the policy engine returned no result, so no device can be selected to fence " + node
	}
	return unprotectedNode(d.Input.Config, d.evidence(), d.Plan, node)
}

func unprotectedNode(c *policy.Config, known evidence, plan *policy.Plan, node string) string {
	for _, e := range exposed(c, known, plan, plan.Current, []string{node}) {
		return e.Text
	}
	return ""
}

// Works reports whether a fence device has answered on its node. One that is still starting does not count.
func Works(p policy.Placement) bool {
	return p.Role != policy.RoleStopped && !p.Failed && p.Pending != policy.TaskStart
}

// holdUnfencing holds back a node's unfencing while a resource that requires it runs there.
// A managed resource is about to be stopped. An unmanaged one is reported as blocking, as
// is a failed unfencing, which is retried.
func holdUnfencing(s *state.State, plan *policy.Plan, held map[string]bool, blocked *[]policy.Blocked) {
	for i := range plan.Actions {
		a := &plan.Actions[i]
		if a.Kind != policy.FenceAction || a.Task != policy.TaskOn {
			continue
		}
		say := func(object, why string) {
			*blocked = append(*blocked, policy.Blocked{Node: a.Node, Task: a.Task, Reasons: []policy.Reason{{Rule: "unfencing", Object: object, Text: why}}})
		}
		if n := s.Nodes[a.Node]; n != nil && n.Unfencing.LastError != "" {
			say(a.Node, "unfencing of the node failed: "+n.Unfencing.LastError)
		}
		for _, p := range plan.Current {
			if p.Node != a.Node || p.Role == policy.RoleStopped || !p.Unfencing {
				continue
			}
			held[a.ID] = true
			if p.Unmanaged {
				say(p.Resource, p.Resource+" runs there and is not managed: stop it, or let the cluster manage it")
			}
		}
	}
}

// unfenceBeforeFencing resolves a cycle. If every member has yet to be unfenced, none can fence another node, but the
// stop of a clone waits for that fencing, and the unfencing for the stop. The instances on members then stop first.
//
// Invariant: an instance on the other node still counts as stopped only after the fencing.
func unfenceBeforeFencing(s *state.State, plan *policy.Plan) {
	fencings, unfenced := map[string]bool{}, map[string]bool{}
	for i := range plan.Actions {
		if a := &plan.Actions[i]; a.Kind == policy.FenceAction && a.Task == policy.TaskOn {
			unfenced[a.Node] = true
		} else if a.Kind == policy.FenceAction {
			fencings[a.ID] = true
		}
	}
	if len(fencings) == 0 || len(unfenced) == 0 || slices.ContainsFunc(s.OthersAtWork(""), func(node string) bool { return !unfenced[node] && s.Fencing[node] == nil }) {
		return
	}
	for i := range plan.Actions {
		if a := &plan.Actions[i]; a.Kind == policy.PseudoAction && a.Node == "" && Ends(a.Task) {
			a.After = slices.DeleteFunc(slices.Clone(a.After), func(id string) bool { return fencings[id] })
		}
	}
}

// holdMountedAside holds back the start of a file system whose disk somebody has mounted by hand on
// another directory, which no probe of the resource finds.
//
// Invariant: a disk is not mounted while a node reports that it writes to it.
func holdMountedAside(s *state.State, plan *policy.Plan, held map[string]bool, blocked *[]policy.Blocked) {
	for _, node := range mapkeys.Sorted(s.Nodes) {
		aside := s.Nodes[node].MountedAside()
		if len(aside) == 0 {
			continue
		}
		for _, a := range plan.Actions {
			if dir := aside[a.Resource]; dir != "" && a.Kind == policy.ResourceAction && a.Task == policy.TaskStart && !held[a.ID] {
				held[a.ID] = true
				*blocked = append(*blocked, policy.Blocked{Resource: a.Resource, Node: a.Node, Task: a.Task, Reasons: []policy.Reason{{
					Rule: "mounted-aside", Object: node, Text: AsideText(a.Resource, node, dir),
				}}})
			}
		}
	}
}

// AsideText tells of such a mount, or of a program such as fsck if dir is no path.
func AsideText(resource, node, dir string) string {
	if !strings.HasPrefix(dir, "/") {
		return fmt.Sprintf("the disk of %s is in use on %s by %s; %[1]s cannot start on any node until the disk is released", resource, node, dir)
	}
	return fmt.Sprintf("the disk of %s is mounted for writing at %s on %s, outside the cluster; %[1]s cannot start until the disk is unmounted", resource, dir, node)
}

// stopBeforeClearing takes the clearing of a failure out of a plan while the stop after that failure is
// still to come. The engine clears it when the parameters have changed or the resource was removed; a
// later decision does so again.
//
// Invariant: a start that has failed is stopped. Its record is all that says so: without it the
// resource is probed with its new parameters, which do not find what the old ones have launched.
func stopBeforeClearing(s *state.State, plan *policy.Plan) {
	clears := func(a policy.Action) bool { return a.Task == policy.TaskClearFailCount }
	if !slices.ContainsFunc(plan.Actions, clears) {
		return
	}
	owed := map[[2]string]bool{}
	for _, a := range plan.Actions {
		if n := s.Nodes[a.Node]; a.Kind == policy.ResourceAction && a.Task == policy.TaskStop && n != nil && n.LastFailed(HistoryName(a)) {
			owed[[2]string{state.BaseName(a.Resource), a.Node}] = true
		}
	}
	plan.Actions = slices.DeleteFunc(slices.Clone(plan.Actions), func(a policy.Action) bool {
		return clears(a) && owed[[2]string{state.BaseName(a.Resource), a.Node}]
	})
}
