package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// moveLimit is how long a move may take before it is given up: longer than any
// sane stop and start.
const moveLimit = time.Hour

// move brings a resource to another node, once. It is refused when the resource
// would not go there, with the reason. Of a promotable clone the promoted role moves.
func (s *Server) move(r *http.Request, name string, req apitypes.ResourceRequest) (any, error) {
	st, now := s.backend.State(), time.Now()
	clone := lookup.CloneOf(st.Config.Policy, name)
	if clone != "" {
		name = clone // its instances have no places of their own
	}
	d, err := s.backend.Decision(now)
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Internal, "no decision: %v", err)
	}
	from := lookup.Homes(st, d.Plan.Current, name)
	if req.Node == "" {
		leaves := from
		if len(from) == 0 && lookup.Promotable(st.Config.Policy, name) { // a failed primary is about to be promoted again
			leaves = lookup.Homes(st, d.Plan.Placement, name)
		}
		to, err := s.elsewhere(st, name, leaves, now)
		if err != nil {
			return nil, err
		}
		req.Node = to
	}
	switch {
	case lookup.Promotable(st.Config.Policy, name) && slices.Contains(from, req.Node):
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%s is promoted on %s already", name, req.Node)
	case clone != "" && slices.Contains(from, req.Node):
		return nil, apitypes.Errorf(apitypes.NotApplicable, "an instance of %s runs on %s already: 'crm resource ban %s NODE' takes one away from another node", name, req.Node, name)
	case slices.Equal(from, []string{req.Node}):
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%s is on %s already", name, req.Node)
	}
	next, asks := db.SuccessorOf(st, name, req.Node)
	if asks = asks && len(from) > 0; asks { // without a primary nobody becomes synchronous
		st = next.Supposed(st)
	}
	m := &state.Move{Resource: name, Node: req.Node, Until: now.Add(moveLimit).Unix()}
	cmd := state.Command{StartMove: m, By: author(r.Context())}
	text, pinned := s.overPins(st, &cmd, now)
	f, err := s.forecast(st, cmd, now)
	if err != nil {
		return nil, err
	}
	after := f.after
	if !slices.Contains(lookup.Homes(st, after.Plan.Placement, name), req.Node) {
		if clone != "" && slices.Contains(lookup.ActiveNodes(st, after.Plan.Placement, name), req.Node) {
			if why := control.PassedOver(st, name, req.Node); len(why) > 0 {
				return nil, apitypes.Errorf(apitypes.NotApplicable, "%s can not be promoted on %s: %s", name, req.Node, why[0].Text)
			}
			if why := db.WhoMayTakeOver(st, name, req.Node); why != "" {
				if degraded := lookup.DegradedOn(st, name, req.Node); degraded != "" {
					why = "it is degraded there: " + degraded
				}
				return nil, apitypes.Errorf(apitypes.NotApplicable, "%s can not be promoted on %s: %s", name, req.Node, why)
			}
			return nil, apitypes.Errorf(apitypes.NotApplicable, "%s can not be promoted on %s: see 'crm explain %s %s'; 'crm resource move %s' without a node chooses one that can", name, req.Node, name, req.Node, name)
		}
		if pinned != "" && slices.Contains(lookup.Homes(st, after.Plan.Placement, name), pinned) {
			return nil, apitypes.Errorf(apitypes.NotApplicable, "%s can not go to %s while a setting prefers %s with the score INFINITY: 'crm resource clear %[1]s %[3]s' ends that", name, req.Node, pinned)
		}
		why := s.whyNot(st, after, name, req.Node, now)
		if fails := nodetest.Barred(st, control.Related(st, name))[req.Node]; fails != "" {
			why = fails + "; " + why
		}
		if leader := followsPromoted(st.Config.Policy, name); leader != "" && !slices.Contains(lookup.Homes(st, d.Plan.Current, leader), req.Node) {
			why += "; " + moveTheRole(leader, req.Node)
		}
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%s can not go to %s: %s", name, req.Node, why)
	}
	if why := health.SecondCopies(st, name); why != "" && !req.Force {
		return nil, apitypes.Errorf(apitypes.Unsafe, "%s does not move while a copy runs that the cluster did not start: %s (with -F the cluster stops that copy too, or takes it over)", name, why)
	}
	if why := lookup.DegradedOn(st, name, req.Node); why != "" && !req.Force {
		return nil, apitypes.Errorf(apitypes.Unsafe, "%s (-F moves it all the same)", mayNotPromote(name, req.Node, why))
	}
	if why := db.WhoMayTakeOver(st, name, req.Node); why != "" && !req.Force { // a promotion score follows the record with a delay
		return nil, apitypes.Errorf(apitypes.Unsafe, "%s can not be promoted on %s: %s (-F moves it all the same)", name, req.Node, why)
	}
	if why := s.stopsInVain(f.to, now); why != "" && !req.Force {
		return nil, apitypes.Errorf(apitypes.Unsafe, "%s (-F moves it all the same)", why)
	}
	if why := s.failingMove(r.Context(), f, name, req.Node); why != "" && !req.Force {
		return nil, apitypes.Errorf(apitypes.Unsafe, "%s (-F moves it all the same)", why)
	}
	if !req.Force {
		if why := s.unservedAfter(r.Context(), f.from, f.before.Plan.Current, after.Plan.Placement, now); why != "" {
			return nil, apitypes.Errorf(apitypes.Unsafe, "%s (-F moves it all the same)", why)
		}
	}
	if why := slices.Concat(failedTests(f.to, f.moves), unmanagedFollowers(st.Config.Policy, after.Plan.Placement, f.moves)); len(why) > 0 && !req.Force {
		return nil, apitypes.Errorf(apitypes.Unsafe, "%s (-F moves it all the same)", strings.Join(why, "; "))
	}
	if clone == "" && !req.Force { // of a clone its agents have a say, too, once it has moved
		if back := s.returns(st, m, after, now); len(back) > 0 {
			if leader := followsPromoted(st.Config.Policy, name); leader != "" {
				return nil, apitypes.Errorf(apitypes.Unsafe, "%s would go back to %s: %s (-F moves it all the same)", name, strings.Join(back, ", "), moveTheRole(leader, req.Node))
			}
			return nil, apitypes.Errorf(apitypes.Unsafe, "%s would go back to %s as soon as it runs on %s: it is preferred there, and its stickiness does not outweigh that; say where it is to live with 'crm resource prefer %s %s', or set resource-stickiness (-F moves it all the same)",
				name, strings.Join(back, ", "), req.Node, name, req.Node)
		}
	}
	if err := f.unservedError(); err != nil && !req.Force {
		return nil, err
	}
	if !req.Force {
		if why := s.awaitReplicas(r.Context(), f); why != "" {
			return nil, apitypes.Errorf(apitypes.Unsafe, "%s (-F moves it all the same)", why)
		}
	}
	if asks && dryRun(r) {
		plan, err := s.compare(st, f.to, now, s.backend.Cluster().Quorum)
		s.countResets(r.Context(), plan)
		return &apitypes.Change{DryRun: true, Changed: true, Plan: plan, Object: name, Text: text}, err
	}
	if asks {
		if err := s.makeSynchronous(r.Context(), next); err != nil {
			return nil, err
		}
	}
	s.countLosses(r.Context(), f)
	answer, err := s.change(r, cmd, name, text)
	return f.noted(answer), err
}

// failingMove asks about the moved resource, and about all that starts again because of the move. It tells
// of the first that would not start, or is "", and leaves what is not known in the forecast.
func (s *Server) failingMove(ctx context.Context, f *forecast, name, node string) string {
	parts := lb.WithVirtualServers(f.from.Config.Policy, name)
	var starts []arrival
	for _, part := range mapkeys.Sorted(parts) {
		starts = append(starts, arrival{part, node})
	}
	running := f.before.Plan.Current
	starts = slices.Concat(starts, arrivals(running, f.after.Plan.Placement), restarts(f.from, running, f.after.Plan.Actions))
	at, why, unsure := s.firstObstacle(ctx, f.from, starts, f.now)
	if f.doubts = unsure; why == "" {
		return ""
	}
	if !parts[at.resource] {
		name = at.resource
	}
	return fmt.Sprintf("%s would not start on %s: %s", name, at.node, why)
}

// overPins has a move replace earlier moves with a lifetime. It returns the move's sentence, and a
// node to which a setting still pins the resource.
func (s *Server) overPins(st *state.State, cmd *state.Command, now time.Time) (text, pinned string) {
	m := cmd.StartMove
	text = m.Resource + " moves to " + m.Node
	mayReplace := (&state.Command{StartMove: &state.Move{Replaces: true}}).TooNew(s.backend.Cluster().Format) == nil
	for _, r := range st.Settings.Rules {
		switch {
		case !r.Pins(m.Resource) || r.Node == m.Node || r.Expires != 0 && r.Expires <= now.Unix():
		case r.Expires != 0 && mayReplace:
			m.Replaces, text = true, text+", and its earlier move to "+r.Node+" ends"
		default:
			pinned = r.Node
		}
	}
	return text, pinned
}

// returns says where a resource would go once its move has arrived, by what is decided about the
// move itself: a move leaves no rule behind. It is empty where it would stay, and where nobody can tell.
func (s *Server) returns(st *state.State, m *state.Move, moving *control.Decision, now time.Time) []string {
	next, err := lookup.Imagine(st, state.Command{StartMove: m}, now)
	if err != nil {
		return nil
	}
	for name, n := range next.Nodes {
		if n.Phase == state.PhaseLost { // the move arrives only after its fencing
			next = state.Fenced(next, name)
		}
	}
	end := &state.EndMove{Resource: m.Resource, At: next.Settings.Moves[m.Resource].At}
	arrived, err := s.decideWith(state.Accomplished(next, moving.Plan.Actions), state.Command{EndMove: end}, now)
	if err != nil {
		return nil
	}
	to := lookup.Homes(st, arrived.Plan.Placement, m.Resource)
	if slices.Contains(to, m.Node) {
		return nil
	}
	return to
}

// followsPromoted is the clone with whose promoted role a resource, or its group, must run, or "".
func followsPromoted(c *policy.Config, name string) string {
	for _, con := range c.Constraints {
		with := con.Colocation
		if with == nil || with.WithRole != string(policy.RolePromoted) || strings.TrimPrefix(with.Score, "+") != "INFINITY" {
			continue
		}
		if r := state.FindResource(c, with.Resource); r != nil && state.Descendants(r)[name] {
			return lookup.CloneOf(c, with.With)
		}
	}
	return ""
}

func moveTheRole(clone, node string) string {
	return fmt.Sprintf("it runs where %s is promoted, and 'crm resource move %[1]s %s' moves both", clone, node)
}

// elsewhere finds where a resource would go if it could not stay.
func (s *Server) elsewhere(st *state.State, name string, from []string, now time.Time) (string, error) {
	next := st
	for _, node := range from {
		rule := state.Command{AddRule: &state.ManualRule{ID: "imagined-" + node, Resource: name, Node: node, Score: "-INFINITY"}}
		var err error
		if next, err = lookup.Imagine(next, rule, now); err != nil {
			return "", err
		}
	}
	c := s.backend.Cluster()
	d, err := control.DecideNeeding(next, now, c.Leader, c.Quorum, c.NeededNodes()...)
	if err != nil {
		return "", apitypes.Errorf(apitypes.Internal, "no decision: %v", err)
	}
	for _, node := range lookup.Homes(st, d.Plan.Placement, name) {
		if !slices.Contains(from, node) {
			return node, nil
		}
	}
	parts := state.Descendants(state.FindResource(st.Config.Policy, name))
	for _, held := range d.Gated {
		if parts[state.BaseName(held.Resource)] {
			return "", apitypes.Errorf(apitypes.NotApplicable, "there is no other node for %s: %s", name, held.Reasons[0].Text)
		}
	}
	return "", apitypes.Errorf(apitypes.NotApplicable, "there is no other node for %s: see 'crm explain %s NODE'", name, name)
}
