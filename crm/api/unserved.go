package api

import (
	"context"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// outlook is a state for its virtual servers, with the placement that is planned for it.
func outlook(st *state.State, placement []policy.Placement, c Cluster, now time.Time) lb.Outlook {
	o := lb.Outlook{View: viewOf(st, c, now), Nodes: map[string][]string{}, Unmanaged: map[string]bool{}}
	for name, places := range byResource(placement) {
		for _, p := range places {
			o.Nodes[name] = append(o.Nodes[name], p.Node)
		}
	}
	for _, p := range placement {
		o.Unmanaged[p.Resource] = p.Unmanaged
	}
	return o
}

// unservedBy tells of the virtual servers that a command leaves without a server. It makes no plan
// in a cluster without a virtual server. A command that cannot be planned has its error elsewhere.
func (s *Server) unservedBy(cmd state.Command) []string {
	if !balances(s.backend.State()) {
		return nil
	}
	plan, err := s.preview(cmd)
	if err != nil {
		return nil
	}
	return plan.Unserved
}

// refuseUnserved refuses a command that takes the last server of a virtual server, unless it is forced.
func (s *Server) refuseUnserved(cmd state.Command, force bool) error {
	if force {
		return nil
	}
	return (&Plan{Unserved: s.unservedBy(cmd)}).UnservedError()
}

// UnservedError is the refusal that the plan's change meets unless it is forced, or nil.
func (p *Plan) UnservedError() error {
	if len(p.Unserved) == 0 {
		return nil
	}
	return errorf(Unsafe, "with this change %s (-F does it all the same)", strings.Join(p.Unserved, "; "))
}

func balances(st *state.State) (found bool) {
	state.EachResource(st.Config.Policy, func(r *policy.Resource) { found = found || lb.Params(r) != nil })
	return found
}

// refuseUnservedReturn refuses the end of a standby or ban after which a preferred node takes a service back
// and serves nobody, unless it is forced. Commands that cannot be planned have their error elsewhere.
func (s *Server) refuseUnservedReturn(ctx context.Context, force bool, cmds ...state.Command) (err error) {
	st, now, last := s.backend.State(), time.Now(), len(cmds)-1
	if force {
		return nil
	}
	for _, cmd := range cmds[:last] {
		if st, err = imagine(st, cmd, now); err != nil {
			return nil
		}
	}
	f, err := s.forecast(st, cmds[last], now)
	if err != nil {
		return nil
	}
	if err := s.refuseUnservedMoves(ctx, f); err != nil {
		return err
	}
	if why := toFailingInstances(f.to, f.moves); len(why) > 0 {
		return errorf(Unsafe, "%s (-F does it all the same)", strings.Join(why, "; "))
	}
	return f.unservedError()
}

// refuseUnservedCleanup does the same for a cleanup, in a cluster with virtual servers.
func (s *Server) refuseUnservedCleanup(ctx context.Context, c *state.Cleanup) error {
	st := s.backend.State()
	if !balances(st) {
		return nil
	}
	f, err := s.forecast(st, state.Command{Cleanup: c}, time.Now())
	if err != nil {
		return nil
	}
	return s.refuseUnservedMoves(ctx, f)
}

// refuseUnservedMoves tries the nodes that take a service over, at once or when their scripts have reported.
func (s *Server) refuseUnservedMoves(ctx context.Context, f *forecast) error {
	why := s.unservedAfter(ctx, f.to, f.before.Plan.Placement, f.after.Plan.Placement, f.now)
	if why == "" {
		why = s.unservedOnceReported(ctx, f.to, f.after.Plan.Placement, f.after.Plan.Actions, f.now)
	}
	if why == "" {
		return nil
	}
	return errorf(Unsafe, "%s (-F does it all the same)", why)
}
