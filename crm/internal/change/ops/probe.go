package ops

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/policy"
)

// While the cluster keeps its hands off, a person may end an address here and bring it up there.
// Invariant: before a maintenance ends, all nodes are asked what runs of what was in it. Otherwise
// the cluster would miss the address where it was, and start it there a second time.

// lookLimit is how long nodes have for their answers. It leaves time for the change itself.
const lookLimit = 10 * time.Second

// surveyor returns operations for the wanted resources and nodes, as many as can begin now.
type surveyor func(st *state.State, wanted func(resource, node string) bool) ([]state.Operation, error)

func (s *Service) survey(st *state.State, wanted func(resource, node string) bool) ([]state.Operation, error) {
	return control.Survey(st, time.Now(), s.Backend.Cluster().Leader, wanted)
}

// look orders each operation of a survey once, and reports the nodes that have not answered.
func (s *Service) look(ctx context.Context, by string, wanted func(resource, node string) bool, survey surveyor) ([]string, error) {
	l := &looking{s: s, cmd: state.Command{By: by}, wanted: wanted, survey: survey, asked: map[string]bool{}, open: map[string]bool{}}
	ctx, cancel := context.WithTimeout(ctx, lookLimit)
	defer cancel()
	for {
		changed := s.Backend.Changed()
		over, err := l.step(ctx)
		if err != nil && ctx.Err() == nil {
			return nil, err
		}
		if over && !l.probing() {
			return l.silent(), nil
		}
		if notify.Wait(ctx, changed) != nil {
			return l.silent(), nil
		}
	}
}

// looking is one look at all nodes.
type looking struct {
	s      *Service
	cmd    state.Command
	wanted func(resource, node string) bool
	survey surveyor
	asked  map[string]bool // node and resource
	open   map[string]bool // operations without an answer
	most   int             // of them, since the last were asked
}

// step asks what can be asked now, and says whether all have answered.
func (l *looking) step(ctx context.Context) (bool, error) {
	st := l.s.Backend.State()
	for id := range l.open {
		if st.Pending[id] == nil {
			delete(l.open, id)
		}
	}
	if 2*len(l.open) > l.most {
		return false, nil // a survey for each answer would take longer than the answers
	}
	ops, err := l.survey(st, func(resource, node string) bool {
		return l.wanted(resource, node) && !l.asked[node+" "+resource]
	})
	if err != nil {
		return false, apitypes.Errorf(apitypes.Internal, "the policy engine failed: %v", err)
	}
	if len(ops) == 0 {
		return len(l.open) == 0, nil
	}
	cmd := l.cmd
	cmd.Begin = &state.Begin{Seen: st.Index, Ops: ops}
	out, err := l.s.Backend.Propose(ctx, cmd)
	if err != nil {
		return false, err
	}
	for _, id := range out.Ops { // those that were refused are asked again
		_, at, _ := strings.Cut(id, ".")
		i, err := strconv.Atoi(at)
		if err != nil || i >= len(ops) {
			return false, apitypes.Errorf(apitypes.Internal, "operation %s is not among the proposed operations", id)
		}
		l.open[id] = true
		l.asked[ops[i].Node+" "+ops[i].Action.HistoryID] = true
	}
	l.most = len(l.open)
	return false, nil
}

// probing says whether a member has yet to answer a probe that the controller itself has ordered.
func (l *looking) probing() bool {
	st := l.s.Backend.State()
	for _, op := range st.Pending {
		if n := st.Nodes[op.Node]; n != nil && n.Phase == state.PhaseMember && l.awaits(op) {
			return true
		}
	}
	return false
}

func (l *looking) awaits(op *state.Operation) bool {
	return op.Action.Task == policy.TaskMonitor && op.Action.IntervalMS == 0 && l.wanted(op.Action.HistoryID, op.Node)
}

// silent says of what no answer has come.
func (l *looking) silent() []string {
	st := l.s.Backend.State()
	var out []string
	for _, node := range mapkeys.Sorted(st.Nodes) {
		if st.Nodes[node].Phase == state.PhaseLost {
			out = append(out, fmt.Sprintf("node %s does not answer: the state of its resources is unknown", node))
			continue
		}
		var names []string
		for _, op := range st.Pending {
			if op.Node == node && l.awaits(op) {
				names = append(names, op.Action.HistoryID)
			}
		}
		if slices.Sort(names); len(names) > 0 {
			out = append(out, fmt.Sprintf("node %s did not report within %v whether it runs %s: the last known state is used", node, lookLimit, strings.Join(names, ", ")))
		}
	}
	return out
}

// probeReleased probes what an accepted change takes out of maintenance, and reports the nodes that have not answered.
//
// The cluster acts on what probes find: it would start elsewhere what somebody has stopped to work on it. So a dry
// run probes only while the whole cluster is in maintenance.
func (r *Request) probeReleased(ch Change, p *preview.Preview, verdict guard.Verdict) (notes []string, probed bool, err error) {
	if !ch.Verb.In(guard.Resume) || p.Before == nil || r.Hurried || r.DryRun && !p.From.InMaintenance() || verdict.Refusal(false) != nil {
		return nil, false, nil
	}
	wanted := p.Released()
	if wanted == nil {
		return nil, false, nil
	}
	notes, err = r.look(r.Ctx, r.By, wanted, r.survey)
	if err != nil && r.DryRun {
		return []string{"cannot probe the resources on the nodes: " + err.Error()}, false, nil
	}
	return notes, err == nil, err
}
