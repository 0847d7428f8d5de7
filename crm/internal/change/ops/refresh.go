package ops

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// In maintenance a person may change a resource both by hand and in the configuration, or delete it
// and keep its service. After a refresh, the end of the maintenance restarts and stops none of these.
//
// Invariants:
//
//   - Only what the cluster leaves alone is taken over or given up, and the answer names each.
//   - A removed resource is not given up while a successor would be started beside it. Each must
//     have found it by its own probe.

// refreshing is one refresh.
type refreshing struct {
	s     *Service
	by    string
	asked *state.Cleanup
	from  *state.State
	named map[string]bool // the resource that was asked for, with its parts
	now   *decide.Decision
	notes []string
}

// refresh carries out a cleanup that forgets the history.
func (r *Request) refresh(c *state.Cleanup, propose func() (*apitypes.Change, error)) (*apitypes.Change, error) {
	x := &refreshing{s: r.Service, by: r.By, asked: c, from: r.Backend.State()}
	if err := x.takeOver(r.Ctx); err != nil {
		return nil, err
	}
	if st := r.Backend.State(); c.Resource != "" && len(x.notes) > 0 && state.FindResource(st.Config.Policy, c.Resource) == nil {
		return &apitypes.Change{Changed: true, Index: st.Index, Version: st.Config.Version, Text: c.Resource + " was probed again", Notes: x.notes}, nil
	}
	answer, err := propose()
	if err == nil {
		answer.Notes = x.notes
	}
	return answer, err
}

func (x *refreshing) takeOver(ctx context.Context) (err error) {
	cluster := x.s.Backend.Cluster()
	needs := state.Command{Begin: &state.Begin{Ops: []state.Operation{{Refresh: &state.Refresh{}}}}}
	if !cluster.Quorum || needs.TooNew(cluster.Format) != nil {
		return nil // the cleanup is refused, or forgets everything
	}
	if x.now, err = decide.DecideNeeding(x.from, time.Now(), cluster.Leader, true, cluster.NeededNodes()...); err != nil {
		return apitypes.Errorf(apitypes.Internal, "the policy engine failed: %v", err)
	}
	x.named = state.Descendants(state.FindResource(x.from.InForce(), x.asked.Resource))
	maps.Copy(x.named, state.Descendants(state.FindResource(x.from.Config.Policy, x.asked.Resource)))
	if err := x.adoptChanged(ctx); err != nil {
		return err
	}
	for _, remains := range x.from.Removed {
		if err := x.giveUp(ctx, remains); err != nil {
			return err
		}
	}
	return nil
}

func (x *refreshing) isNamed(primitive string) bool {
	return x.asked.Resource == "" || x.named[primitive]
}

// mayTouch says whether the request is about a node, and the cluster leaves a resource alone there.
func (x *refreshing) mayTouch(resource, node string) bool {
	return (x.asked.Node == "" || x.asked.Node == node) && x.from.Nodes[node].Phase == state.PhaseMember && x.now.LeavesAlone(resource, node)
}

func (x *refreshing) note(format string, args ...any) {
	x.notes = append(x.notes, fmt.Sprintf(format, args...))
}

// look probes, and keeps what there is to say of silent nodes.
func (x *refreshing) look(ctx context.Context, wanted func(resource, node string) bool, survey surveyor) error {
	silent, err := x.s.look(ctx, x.by, wanted, survey)
	for _, text := range silent {
		if !slices.Contains(x.notes, text) {
			x.notes = append(x.notes, text)
		}
	}
	return err
}

// asConfigured surveys as if nothing were known of the wanted resources, so that the probes have the
// configured parameters.
func (x *refreshing) asConfigured(st *state.State, wanted func(resource, node string) bool, mark state.Refresh) ([]state.Operation, error) {
	blank := state.Unasked(st, wanted)
	if mark.InsteadOf != "" {
		blank.Removed = nil
	}
	ops, err := x.s.survey(blank, wanted)
	for i := range ops {
		ops[i].Refresh = &mark
	}
	return ops, err
}

// adoptChanged probes the resources that would be restarted for their new parameters.
func (x *refreshing) adoptChanged(ctx context.Context) error {
	inForce := x.from.InForce()
	wanted := func(instance, node string) bool {
		h, r := x.from.Nodes[node].History[instance], state.FindResource(inForce, state.BaseName(instance))
		return h != nil && h.Last != nil && r != nil && !state.Removing(r) && x.isNamed(r.ID) && x.mayTouch(instance, node)
	}
	candidates := map[string]bool{}
	for node, n := range x.from.Nodes {
		for instance := range n.History {
			if wanted(instance, node) {
				candidates[node+" "+instance] = true
			}
		}
	}
	if len(candidates) == 0 {
		return nil
	}
	changed := map[string]state.Operation{}
	err := x.look(ctx, func(instance, node string) bool { return candidates[node+" "+instance] },
		func(st *state.State, wanted func(resource, node string) bool) ([]state.Operation, error) {
			for { // a survey has room for a few only, and most have not changed
				ops, err := x.asConfigured(st, wanted, state.Refresh{})
				all := len(ops)
				ops = slices.DeleteFunc(ops, func(op state.Operation) bool {
					key := op.Node + " " + op.Action.HistoryID
					if candidates[key] = needsRestart(x.from.Nodes[op.Node].History[op.Action.HistoryID], &op.Action); candidates[key] {
						changed[key] = op
					}
					return !candidates[key]
				})
				if err != nil || len(ops) > 0 || all == 0 {
					return ops, err
				}
			}
		})
	for _, key := range mapkeys.Sorted(changed) {
		x.tellChanged(changed[key])
	}
	return err
}

// needsRestart says whether a probe has other parameters than the start, beyond those that a reload
// would apply.
func needsRestart(h *state.ResourceHistory, probe *policy.Action) bool {
	last, _ := h.LastRecord(probe.HistoryID)
	reloads := last.RestartParams != "" && last.RestartDigest == policy.ParameterDigest(probe.Params, last.RestartParams)
	return h.Last.Digest != probe.Digest && !reloads
}

func (x *refreshing) tellChanged(op state.Operation) {
	name := op.Action.HistoryID
	n := x.s.Backend.State().Nodes[op.Node]
	if n == nil || n.History[name] == nil || n.History[name].Last == nil || n.History[name].Last.Digest != op.Action.Digest {
		x.note("%s was not detected on %s using its new parameters, so it will be restarted when the cluster manages it again", name, op.Node)
		return
	}
	text := fmt.Sprintf("%s runs on %s and is assumed to use its new parameters already: it will NOT be restarted to apply them", name, op.Node)
	if former := formerMarks(x.from.Nodes[op.Node].History[name].Last.Params, op.Action.Params); len(former) > 0 {
		text += fmt.Sprintf(". It was started with %s: manually remove anything left over from those parameters", strings.Join(former, ", "))
	}
	x.note("%s", text)
}

// formerMarks names the parameters whose address, device, path or unit is no longer configured. It
// gives no values, since who may refresh need not be allowed to read them.
func formerMarks(was, is map[string]string) []string {
	var kept, out []string
	for name, value := range is {
		kept = append(kept, state.Marks(name, value)...)
	}
	for _, name := range mapkeys.Sorted(was) {
		if slices.ContainsFunc(state.Marks(name, was[name]), func(mark string) bool { return !slices.Contains(kept, mark) }) {
			out = append(out, "another "+name)
		}
	}
	return out
}

// giveUp leaves the removed resources of one set of remains running: all, or none.
func (x *refreshing) giveUp(ctx context.Context, remains state.Remains) error {
	var meant, others []string
	for _, gone := range mapkeys.Sorted(remains.On) {
		named := x.isNamed(gone) || slices.ContainsFunc(x.from.Successors(gone), x.isNamed)
		if named && !slices.ContainsFunc(remains.On[gone], func(node string) bool { return !x.mayTouch(gone, node) }) {
			meant = append(meant, gone)
		} else {
			others = append(others, gone)
		}
	}
	if len(meant) == 0 {
		return nil
	}
	if len(others) > 0 {
		x.note("%s will still be stopped together with %s, which was not refreshed", strings.Join(meant, ", "), strings.Join(others, ", "))
		return nil
	}
	isMeant := func(instance, node string) bool { return slices.Contains(remains.On[state.BaseName(instance)], node) }
	if err := x.look(ctx, isMeant, x.s.survey); err != nil {
		return err
	}
	var ops []state.Operation
	st := x.s.Backend.State()
	for _, node := range mapkeys.Sorted(st.Nodes) {
		for _, instance := range mapkeys.Sorted(st.Nodes[node].History) {
			if !isMeant(instance, node) || !st.Nodes[node].MayRun(instance) {
				continue
			}
			blind, err := x.blindSuccessor(ctx, instance, node)
			if blind != "" {
				x.note("%s will still be stopped: the new resource %s does not detect the running service of %s on %s, and could start a second copy", strings.Join(meant, ", "), blind, instance, node)
			}
			if err != nil || blind != "" {
				return err
			}
			ops = append(ops, giveUpOrder(st.Nodes[node], instance))
		}
	}
	if len(ops) == 0 {
		x.note("%s was deleted, and is not running", strings.Join(meant, ", "))
		return nil
	}
	return x.leaveRunning(ctx, ops)
}

// blindSuccessor names a successor whose probe does not find a removed instance, or "".
func (x *refreshing) blindSuccessor(ctx context.Context, instance, node string) (string, error) {
	successors := x.from.Successors(state.BaseName(instance))
	if len(successors) == 0 {
		return "", nil
	}
	wanted := func(resource, on string) bool {
		return on == node && slices.Contains(successors, state.BaseName(resource))
	}
	err := x.look(ctx, wanted, func(st *state.State, wanted func(resource, node string) bool) ([]state.Operation, error) {
		return x.asConfigured(st, wanted, state.Refresh{InsteadOf: instance})
	})
	n := x.s.Backend.State().Nodes[node]
	for _, name := range successors {
		if err == nil && (n == nil || n.History[instance] == nil || !slices.Contains(n.History[instance].FoundBy, name)) {
			return name, nil
		}
	}
	return "", err
}

func giveUpOrder(n *state.Node, instance string) state.Operation {
	h := n.History[instance]
	a := policy.Action{
		ID: instance + "_delete_0@" + n.Name, Kind: policy.ResourceAction, Task: policy.TaskDelete, Resource: instance, HistoryID: instance, Node: n.Name,
	}
	return state.Operation{
		Key: a.ID, Node: n.Name, Action: a, Class: h.Class, Provider: h.Provider, Type: h.Type,
		Deadline: time.Now().Add(lookLimit).UnixMilli(), Refresh: &state.Refresh{},
	}
}

// leaveRunning orders the deletes, unless the configuration has changed since the refresh began.
func (x *refreshing) leaveRunning(ctx context.Context, ops []state.Operation) error {
	st := x.s.Backend.State()
	if st.Config.Version != x.from.Config.Version {
		return apitypes.Errorf(apitypes.Stale, "the configuration has changed during the refresh: run it again")
	}
	ctx, cancel := context.WithTimeout(ctx, ChangeLimit)
	defer cancel()
	out, err := x.s.Backend.Propose(ctx, state.Command{By: x.by, Begin: &state.Begin{Seen: st.Index, Ops: ops}})
	if err != nil {
		return err
	}
	for i, op := range ops {
		name := op.Action.HistoryID
		switch successors := x.from.Successors(state.BaseName(name)); {
		case !slices.Contains(out.Ops, fmt.Sprintf("%d.%d", out.Index, i)):
			x.note("%s will still be stopped, because another operation was in progress on %s: run the refresh again", name, op.Node)
		case len(successors) > 0:
			x.note("the running service of %s on %s is taken over by the new resource %s", name, op.Node, strings.Join(successors, ", "))
		default:
			x.note("%s was deleted and is LEFT RUNNING on %s: the cluster no longer watches or stops it", name, op.Node)
		}
	}
	return nil
}
