package api

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
)

// postRecover makes this node a majority by itself. A dry run only gives the account.
func (s *Server) postRecover(r *http.Request) (any, error) {
	var req apitypes.RecoverRequest
	if err := decode(r, &req); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), changeLimit)
	defer cancel()
	out, err := s.backend.Prospect(ctx)
	if err != nil {
		return nil, err
	}
	st := s.backend.State()
	out.Changed, out.Config = lookup.Time(st.Clock), st.Config.Version
	if out.Majority {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "the cluster has a majority: nothing has to be recovered")
	}
	if err := s.allSilent(ctx, out.Names()); err != nil {
		return nil, err
	}
	if dryRun(r) {
		return out, nil
	}
	who, now := author(r.Context()), time.Now()
	cmd := state.Recovered{Node: out.Node, Account: out.Account()}
	for _, m := range out.Others {
		if !slices.Contains(req.Off, m.Name) {
			return nil, apitypes.Errorf(apitypes.Unsafe, "nobody says that %s is off: recovering needs all other members to be without power", m.Name)
		}
		if !m.Witness {
			receipt, err := s.confirmedOff(m, who, now)
			if err != nil {
				return nil, err
			}
			cmd.Receipts = append(cmd.Receipts, receipt)
		}
	}
	s.log.Warn("recovering without the majority", "author", who, "account", cmd.Account)
	if err := s.backend.Recover(ctx, req.Off, state.Command{By: who, Recovered: &cmd}); err != nil {
		return nil, apitypes.Errorf(apitypes.Unsafe, "nothing was recovered: %v", err)
	}
	out.Done = true
	return out, nil
}

// confirmedOff is a person's word that a member is off, in whatever boot it was last seen.
func (s *Server) confirmedOff(m apitypes.Missing, who string, now time.Time) (fencing.Receipt, error) {
	spec := fencing.Spec{ID: fencing.OpID("recover-" + m.Name), Target: m.Name, Boot: s.newestBoot(m.Name), Action: fencing.Off}
	receipt, err := fencing.ManualReceipt(spec, fencing.ManualConfirm{Who: who, Typed: m.Name}, m.Heard, now)
	if err != nil {
		return receipt, apitypes.Errorf(apitypes.Unsafe, "%s may be on: it was heard %v ago; switch it off, and wait until it is silent", m.Name, now.Sub(m.Heard).Round(time.Millisecond))
	}
	return receipt, nil
}
