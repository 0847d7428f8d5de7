package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// While the cluster keeps its hands off, a person may end an address here and bring it up there.
// Invariant: before a maintenance ends, all nodes are asked what runs of what was in it. Otherwise
// the cluster would miss the address where it was, and start it there a second time.

// lookLimit is how long nodes have for their answers. It leaves time for the change itself.
const lookLimit = 10 * time.Second

// RespondAsync is the value of the header Prefer (RFC 7240) by which a caller says that it does
// not wait for more than the change itself.
const RespondAsync = "respond-async"

// lookFirst probes the nodes if a command ends a maintenance, and reports those that have
// not answered and what is interrupted then. It is skipped if the client does not want to wait.
func (s *Server) lookFirst(r *http.Request, cmd state.Command) ([]string, error) {
	if !mayRelease(cmd) || r.Header.Get("Prefer") == RespondAsync {
		return nil, nil
	}
	wanted, err := s.released(cmd)
	if err != nil || wanted == nil {
		return nil, err
	}
	if err := s.refuseDiskWork(r.Context(), wanted); err != nil {
		return nil, err
	}
	notes, err := s.look(r.Context(), cmd.By, wanted, s.survey)
	if err != nil || dryRun(r) || cmd.SetConfig != nil || cmd.RestoreBackup != nil { // these show a plan
		return notes, err
	}
	return append(notes, s.interruptions(cmd)...), nil
}

// interruptions says what the end of a maintenance does, if that stops or demotes anything. A script is shown no plan, and
// may not wait for the actions.
func (s *Server) interruptions(cmd state.Command) []string {
	plan, err := s.preview(cmd)
	if err != nil || !slices.ContainsFunc(plan.Actions, health.Interrupts) { // of an error the change itself tells
		return nil
	}
	return append([]string{"now that it is in charge again, the cluster " + health.Deeds(plan.Actions)}, plan.Resets...)
}

// surveyor returns operations for the wanted resources and nodes, as many as can begin now.
type surveyor func(st *state.State, wanted func(resource, node string) bool) ([]state.Operation, error)

func (s *Server) survey(st *state.State, wanted func(resource, node string) bool) ([]state.Operation, error) {
	return control.Survey(st, time.Now(), s.backend.Cluster().Leader, wanted)
}

// look orders each operation of a survey once, and reports the nodes that have not answered.
func (s *Server) look(ctx context.Context, by string, wanted func(resource, node string) bool, survey surveyor) ([]string, error) {
	l := &looking{s: s, cmd: state.Command{By: by}, wanted: wanted, survey: survey, asked: map[string]bool{}, open: map[string]bool{}}
	ctx, cancel := context.WithTimeout(ctx, lookLimit)
	defer cancel()
	for {
		changed := s.backend.Changed()
		over, err := l.step(ctx)
		if err != nil && ctx.Err() == nil {
			return nil, err
		}
		if over && !l.probing() {
			return l.silent(), nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return l.silent(), nil
		}
	}
}

// lookForPreview is lookFirst for a change that may never be made. The cluster acts on what probes
// find: it would start elsewhere what somebody has stopped to work on it. So a preview probes only
// while the whole cluster is in maintenance, and acts on nothing.
func (s *Server) lookForPreview(r *http.Request, cmd state.Command) ([]string, error) {
	if !s.backend.State().InMaintenance() {
		return nil, nil
	}
	return s.lookFirst(r, cmd)
}

// mayRelease says whether a command is of a kind that can end a maintenance.
func mayRelease(c state.Command) bool {
	return c.SetCluster != nil || c.SetNode != nil || c.SetResource != nil || c.SetConfig != nil || c.RestoreBackup != nil ||
		c.SetAttribute != nil && c.SetAttribute.Name == "maintenance"
}

// leftAlone is what the cluster leaves alone: nodes, and resources by name and place.
type leftAlone struct{ nodes, places, resources map[string]bool }

func (s *Server) leftAlone(st *state.State, now time.Time) (leftAlone, error) {
	out := leftAlone{nodes: map[string]bool{}, places: map[string]bool{}, resources: map[string]bool{}}
	c := s.backend.Cluster()
	d, err := control.DecideNeeding(st, now, c.Leader, c.Quorum, c.NeededNodes()...)
	if err != nil {
		return out, apitypes.Errorf(apitypes.Internal, "no decision: %v", err)
	}
	for _, n := range d.Plan.Nodes {
		if n.Maintenance {
			out.nodes[n.Name] = true
		}
	}
	for _, p := range d.Plan.Current {
		if p.Unmanaged {
			out.places[p.Resource+" "+p.Node] = true
			out.resources[state.BaseName(p.Resource)] = true
		}
	}
	return out, nil
}

// released picks what a command takes out of maintenance: resources, on all nodes, and nodes,
// with all that may run there. It is nil if there is nothing.
func (s *Server) released(cmd state.Command) (func(resource, node string) bool, error) {
	now, from := time.Now(), s.backend.State()
	was, err := s.leftAlone(from, now)
	if err != nil || len(was.places)+len(was.nodes) == 0 {
		return nil, err
	}
	to, err := lookup.Imagine(from, cmd, now)
	if err != nil {
		return nil, err
	}
	is, err := s.leftAlone(to, now)
	if err != nil {
		return nil, err
	}
	resources, nodes := map[string]bool{}, map[string]bool{}
	for place := range was.places {
		if name, _, _ := strings.Cut(place, " "); !is.places[place] {
			resources[state.BaseName(name)] = true
		}
	}
	for name := range was.nodes {
		if !is.nodes[name] {
			nodes[name] = true
		}
	}
	if len(resources)+len(nodes) == 0 {
		return nil, nil
	}
	return func(resource, node string) bool { return resources[state.BaseName(resource)] || nodes[node] }, nil
}

// looking is one look at all nodes.
type looking struct {
	s      *Server
	cmd    state.Command
	wanted func(resource, node string) bool
	survey surveyor
	asked  map[string]bool // node and resource
	open   map[string]bool // operations without an answer
	most   int             // of them, since the last were asked
}

// step asks what can be asked now, and says whether all have answered.
func (l *looking) step(ctx context.Context) (bool, error) {
	st := l.s.backend.State()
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
		return false, apitypes.Errorf(apitypes.Internal, "no decision: %v", err)
	}
	if len(ops) == 0 {
		return len(l.open) == 0, nil
	}
	cmd := l.cmd
	cmd.Begin = &state.Begin{Seen: st.Index, Ops: ops}
	out, err := l.s.backend.Propose(ctx, cmd)
	if err != nil {
		return false, err
	}
	for _, id := range out.Ops { // those that were refused are asked again
		_, at, _ := strings.Cut(id, ".")
		i, err := strconv.Atoi(at)
		if err != nil || i >= len(ops) {
			return false, apitypes.Errorf(apitypes.Internal, "operation %s is none of those that were proposed", id)
		}
		l.open[id] = true
		l.asked[ops[i].Node+" "+ops[i].Action.HistoryID] = true
	}
	l.most = len(l.open)
	return false, nil
}

// probing says whether a member has yet to answer a probe that the controller itself has ordered.
func (l *looking) probing() bool {
	st := l.s.backend.State()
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
	st := l.s.backend.State()
	var out []string
	for _, node := range mapkeys.Sorted(st.Nodes) {
		if st.Nodes[node].Phase == state.PhaseLost {
			out = append(out, fmt.Sprintf("node %s does not answer: what runs there is not known", node))
			continue
		}
		var names []string
		for _, op := range st.Pending {
			if op.Node == node && l.awaits(op) {
				names = append(names, op.Action.HistoryID)
			}
		}
		if slices.Sort(names); len(names) > 0 {
			out = append(out, fmt.Sprintf("node %s has not said within %v whether it runs %s: what was known of that stands", node, lookLimit, strings.Join(names, ", ")))
		}
	}
	return out
}
