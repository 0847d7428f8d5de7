package api

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// promotionDoubts names the promotions that a change leads to on nodes where the instance is degraded.
// A change that leaves a healthy promoted instance where it is has none.
func promotionDoubts(st *state.State, moves []lookup.Movement) []string {
	var out []string
	for _, m := range moves {
		before := lookup.PromotedNodes(m.From)
		for _, node := range lookup.PromotedNodes(m.To) {
			if why := lookup.DegradedOn(st, m.Resource, node); why != "" && len(before) > 0 && !slices.Contains(before, node) {
				out = append(out, mayNotPromote(m.Resource, node, why))
			}
		}
	}
	return out
}

// catchUpLimit is how long a planned switch waits for its replica, while the primary still serves.
const catchUpLimit = 5 * time.Second

// awaitReplicas lets the replicas catch up that a command puts in the place of a working primary: a switch stops
// the address first, and the promotion then waits for the replay. It tells of one that stays behind, or is "".
// No answer counts as no objection.
func (s *Server) awaitReplicas(ctx context.Context, f *forecast) string {
	ctx, cancel := context.WithTimeout(ctx, checkLimit)
	defer cancel()
	for _, m := range f.moves {
		c := state.FindResource(f.from.Config.Policy, m.Resource)
		from, to := lookup.PromotedNodes(m.From), lookup.PromotedNodes(m.To)
		works := slices.ContainsFunc(f.before.Plan.Current, func(p policy.Placement) bool {
			return state.BaseName(p.Resource) == m.Resource && p.Role == policy.RolePromoted && !p.Failed && slices.Contains(from, p.Node)
		})
		if !db.KeepsRecord(c) || !works || len(to) == 0 || slices.Contains(from, to[0]) {
			continue
		}
		answers, err := s.backend.Check(ctx, to[0], []precheck.Question{precheck.CatchUp(c.ID, c.Type, catchUpLimit)}, checkLimit-checkSpare)
		if err == nil && len(answers) == 1 && answers[0].Behind {
			return fmt.Sprintf("%s on %s is still applying what it has received, after a wait of %s, and nobody could write until it is done: try again when it has caught up",
				c.ID, to[0], catchUpLimit)
		}
	}
	return ""
}

// refuseBehind is awaitReplicas for a change of the configuration. Without a database it costs no decision.
func (s *Server) refuseBehind(ctx context.Context, cmd state.Command, force bool) error {
	st := s.backend.State()
	if force || !slices.ContainsFunc(st.Config.Policy.Resources, func(top policy.Resource) bool {
		return len(top.Children) == 1 && db.KeepsRecord(&top.Children[0])
	}) {
		return nil
	}
	f, err := s.forecast(st, cmd, time.Now())
	if err != nil { // what is wrong shows when it is proposed
		return nil
	}
	if why := s.awaitReplicas(ctx, f); why != "" {
		return apitypes.Errorf(apitypes.Unsafe, "%s (-F does it all the same)", why)
	}
	return nil
}

// promotionsAfterRestart names the promotions that follow a restart of the instance. Most agents drop their
// score at the stop and set a new one at the start, which no plan can foresee.
func promotionsAfterRestart(actions []policy.Action) []string {
	stopped := map[[2]string]bool{}
	var out []string
	for _, a := range actions {
		switch at := [2]string{state.BaseName(a.Resource), a.Node}; {
		case a.Kind != policy.ResourceAction:
		case a.Task == policy.TaskStop:
			stopped[at] = true
		case a.Task == policy.TaskPromote && stopped[at]:
			out = append(out, fmt.Sprintf("%s may be promoted on another node than %s: its agent can change the scores when it restarts", at[0], a.Node))
		}
	}
	return out
}

func mayNotPromote(resource, node, why string) string {
	return fmt.Sprintf("%s was degraded on %s at its last monitor, so its promotion may fail: %s", resource, node, why)
}
