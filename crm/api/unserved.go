package api

import (
	"context"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// unservedBy tells of the virtual servers that a command leaves without a server. It makes no plan
// in a cluster without a virtual server. A command that cannot be planned has its error elsewhere.
func (s *Server) unservedBy(cmd state.Command) []string {
	if !lb.Balances(s.backend.State()) {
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
	return (&apitypes.Plan{Unserved: s.unservedBy(cmd)}).UnservedError()
}

// refuseUnservedReturn refuses the end of a standby or ban after which a preferred node takes a service back
// and serves nobody, unless it is forced. Commands that cannot be planned have their error elsewhere.
func (s *Server) refuseUnservedReturn(ctx context.Context, force bool, cmds ...state.Command) (err error) {
	st, now, last := s.backend.State(), time.Now(), len(cmds)-1
	if force {
		return nil
	}
	for _, cmd := range cmds[:last] {
		if st, err = lookup.Imagine(st, cmd, now); err != nil {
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
		return apitypes.Errorf(apitypes.Unsafe, "%s (-F does it all the same)", strings.Join(why, "; "))
	}
	return f.unservedError()
}

// refuseUnservedCleanup does the same for a cleanup, in a cluster with virtual servers.
func (s *Server) refuseUnservedCleanup(ctx context.Context, c *state.Cleanup) error {
	st := s.backend.State()
	if !lb.Balances(st) {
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
	return apitypes.Errorf(apitypes.Unsafe, "%s (-F does it all the same)", why)
}
