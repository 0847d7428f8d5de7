package api

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// change brings an operator's command to the log, or only shows what it would
// do when the request asks for a dry run.
func (s *Server) change(r *http.Request, cmd state.Command, object, text string) (any, error) {
	if cmd.By == "" {
		cmd.By = author(r.Context())
	}
	if !dryRun(r) {
		if same, err := s.ifUnchanged(r.Context(), cmd, object, text); err != nil || same != nil {
			return same, err
		}
	}
	if dryRun(r) {
		notes, err := s.lookForPreview(r, cmd)
		if err != nil && apitypes.AsError(err).Kind == apitypes.Unsafe {
			return nil, err
		} else if err != nil {
			notes = []string{"the nodes can not be asked what runs there: " + err.Error()}
		}
		plan, err := s.preview(cmd)
		if err != nil {
			return nil, err
		}
		s.countResets(r.Context(), plan)
		st := s.backend.State()
		same := changesNothing(st, cmd, time.Now())
		if same {
			text = unchangedText(st, cmd, text)
		}
		return &apitypes.Change{DryRun: true, Changed: !same, Plan: plan, Object: object, Text: text, Notes: notes}, nil
	}
	notes, err := s.lookFirst(r, cmd)
	if err != nil {
		return nil, err
	}
	c, err := s.propose(r.Context(), cmd, object, text)
	if err != nil {
		return nil, err
	}
	c.Notes = notes
	return c, nil
}

func dryRun(r *http.Request) bool { return r.URL.Query().Get("dry-run") != "" }

// proposeIfNew is propose, unless the command would change nothing.
func (s *Server) proposeIfNew(ctx context.Context, cmd state.Command, object, text string) (*apitypes.Change, error) {
	if same, err := s.ifUnchanged(ctx, cmd, object, text); err != nil || same != nil {
		return same, err
	}
	return s.propose(ctx, cmd, object, text)
}

func (s *Server) propose(ctx context.Context, cmd state.Command, object, text string) (*apitypes.Change, error) {
	select {
	case s.changing <- struct{}{}:
		defer func() { <-s.changing }()
	default:
		return nil, apitypes.Errorf(apitypes.Unavailable, "%d changes are on their way through this node already: try again in a moment", maxChanges)
	}
	wait, cancel := context.WithTimeout(ctx, changeLimit)
	defer cancel()
	before := s.present(cmd, time.Now())
	markOnce(ctx, &cmd, object, text)
	tookEffect := markTurn(ctx, &cmd)
	out, err := s.backend.Propose(wait, cmd)
	if err != nil {
		return nil, err
	}
	if out.Refused != nil {
		return nil, apitypes.FromRefusal(out.Refused)
	}
	tookEffect()
	s.before.put(out.Index, before)
	s.log.Info("changed", "author", cmd.By, "what", text)
	return &apitypes.Change{Changed: true, Index: out.Index, Version: out.Version, Text: text, Object: object}, nil
}

// preview is the plan after a command, by the very functions that will apply it
// and act on it.
func (s *Server) preview(cmd state.Command) (*apitypes.Plan, error) {
	now := time.Now()
	from := s.backend.State()
	to, err := lookup.Imagine(from, cmd, now)
	if err != nil {
		return nil, err
	}
	plan, err := s.compare(from, to, now, s.backend.Cluster().Quorum)
	if present, undecided := s.backend.Decision(now); err == nil && undecided == nil {
		plan.Down = downAfter(plan, from, present.Plan.Current)
	}
	return plan, err
}

// compare decides on both states and says what differs.
func (s *Server) compare(from, to *state.State, now time.Time, quorum bool) (*apitypes.Plan, error) {
	p, err := s.plan(from, to, now, quorum)
	if err == nil {
		s.foreseeReports(p, from, to, now, quorum)
	}
	return p, err
}

// plan is compare without the node attributes that starting clones have yet to set.
func (s *Server) plan(from, to *state.State, now time.Time, quorum bool) (*apitypes.Plan, error) {
	c := s.backend.Cluster()
	before, err := control.DecideNeeding(from, now, c.Leader, c.Quorum, c.NeededNodes()...)
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Internal, "no decision on the present state: %v", err)
	}
	steps, err := control.Foresee(to, now, c.Leader, quorum, c.NeededNodes()...)
	if err == nil {
		if next := withoutEndedReports(to, before.Plan.Placement, steps[len(steps)-1].Plan.Placement, now); next != to {
			steps, err = control.Foresee(next, now, c.Leader, quorum, c.NeededNodes()...)
		}
	}
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Invalid, "no decision on the changed state: %v", err)
	}
	after := steps[len(steps)-1]
	p := &apitypes.Plan{
		Index: from.Index, Base: from.Config.Version, Nodes: after.Plan.Nodes, Placement: after.Plan.Placement,
		Actions: newActions(before, steps, to.Removed),
	}
	notFromFiles(to, p.Actions)
	p.Moves = lookup.Movements(before.Plan.Placement, after.Plan.Placement)
	p.Doubts = slices.Concat(promotionDoubts(from, p.Moves), promotionsAfterRestart(p.Actions), health.StartDoubts(from, p.Moves),
		retriedStarts(to, after.Plan, p.Moves), stalledWrites(to, p.Moves), failedTests(to, p.Moves), unmanagedFollowers(to.Config.Policy, p.Placement, p.Moves))
	for _, u := range undercuts(steps[0], p.Actions) {
		p.Doubts = append(p.Doubts, u.String())
	}
	effects := lb.Compare(health.Outlook(from, before.Plan.Placement, c, now), health.Outlook(to, p.Placement, c, now), p.Actions)
	p.Unserved, p.Undrained, p.Resets, p.Deferred = effects.Unserved, effects.Undrained, effects.Resets, effects.Deferred
	tested, notes := stopsTested(from, p.Placement, p.Actions, now)
	p.Resets = slices.Concat(p.Resets, tested, notes)
	p.Blocked, p.Adopted = lookup.Blocked(after), effects.Adopted
	awaitFencing(p, lookup.BehindFailedFencing(to, after))
	p.AfterPromotion, p.Renamed = s.afterPromotion(p, to, now, quorum), renames(p, from.Config.Policy, to.Config.Policy)
	nodes := mapkeys.Sorted(to.Nodes)
	already := before.ExposedAfter(nodes)
	exposed := slices.Compact(slices.Sorted(slices.Values(append(after.ExposedAfter(nodes), health.LeftUnarmed(from, to, now)...))))
	p.Exposed = slices.DeleteFunc(exposed, func(n string) bool { return slices.Contains(already, n) })
	return p, nil
}

// notFromFiles takes the place in a file from reasons that an operator's setting causes. The engine
// sees only the meta-attribute, and names the resource's block for it.
func notFromFiles(st *state.State, actions []policy.Action) {
	set := map[string]bool{}
	state.EachResource(st.Config.Policy, func(r *policy.Resource) {
		if st.Settings.Resources[r.ID].TargetRole != "" {
			maps.Copy(set, state.Descendants(r))
		}
	})
	for _, a := range actions {
		for i, why := range a.Reasons {
			if why.Rule == "target-role" && set[why.Object] {
				a.Reasons[i].Pos = policy.Pos{}
			}
		}
	}
}

// newActions are those that nobody was about to do before, of decisions that follow each
// other: the next one comes when what was removed has stopped.
func newActions(before *control.Decision, steps []*control.Decision, removed []state.Remains) []policy.Action {
	out := []policy.Action{}
	known, heldBefore := map[string]bool{}, lookup.HeldIn(before)
	for _, a := range before.Plan.Actions {
		known[a.ID] = !heldBefore(a)
	}
	var last []string // stops of what was removed
	for _, d := range steps {
		held := lookup.HeldIn(d)
		var stops []string
		for _, a := range lookup.RealActions(d.Plan) {
			if known[a.ID] || held(a) {
				continue
			}
			known[a.ID] = true
			if a.Task == policy.TaskStop && slices.ContainsFunc(removed, func(r state.Remains) bool { return slices.Contains(r.Gone, state.BaseName(a.Resource)) }) {
				stops = append(stops, a.ID)
			}
			a.After = append(slices.Clip(a.After), last...)
			out = append(out, a)
		}
		last = append(last, stops...)
	}
	return out
}
