package ops

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/rules"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
)

// Bounds of a join token's life.
const (
	defaultTokenTTL = time.Hour
	maxTokenTTL     = 30 * 24 * time.Hour
)

// Token makes a token that lets one machine join.
func (r *Request) Token(req apitypes.TokenRequest) (*apitypes.Token, error) {
	ttl := time.Duration(req.TTL) * time.Second
	if req.TTL == 0 {
		ttl = defaultTokenTTL
	}
	if ttl <= 0 || ttl > maxTokenTTL {
		return nil, apitypes.Errorf(apitypes.BadRequest, "a token's lifetime must be between one second and 30 days, not %v", ttl)
	}
	ctx, cancel := context.WithTimeout(r.Ctx, ChangeLimit)
	defer cancel()
	token, expires, err := r.Backend.CreateToken(ctx, ttl)
	if err != nil {
		return nil, err
	}
	r.Trail.Record(r.Ctx, r.By, "created a join token, valid until "+expires.UTC().Format(lookup.TimeFormat))
	return &apitypes.Token{Token: token, Expires: expires.UTC(), Command: "echo " + token + " | crm cluster join -"}, nil
}

// Rekey gives this node new keys.
func (r *Request) Rekey() (*apitypes.Change, error) {
	r.Trail.Record(r.Ctx, r.By, "requested new keys for node "+r.Backend.Self()) // afterwards the members refuse this daemon until it has restarted
	if err := r.Backend.Rekey(r.Ctx); err != nil {
		return nil, err
	}
	return &apitypes.Change{Changed: true, Text: "node " + r.Backend.Self() + " has new keys", Object: r.Backend.Self()}, nil
}

// Remove takes a member that is down out of the cluster.
func (r *Request) Remove(req apitypes.RemoveRequest) (*apitypes.Change, error) {
	if req.Node == r.Backend.Self() {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "node %s cannot remove itself: use 'crm cluster leave'", req.Node)
	}
	known := false
	for _, m := range r.Backend.Cluster().Members {
		known = known || m.Name == req.Node
	}
	if n := r.Backend.State().Nodes[req.Node]; n != nil {
		known = true
		if n.Phase != state.PhaseDown {
			return nil, apitypes.Errorf(apitypes.NotApplicable, "node %s may be running (%s): run 'crm cluster leave' on it or 'crm node fence %s'; if it is already off, run 'crm node confirm-off %[1]s'", req.Node, n.Phase, req.Node)
		}
	}
	if !known {
		if slices.Contains(backend.KnownNodes(r.Backend), req.Node) {
			return nil, apitypes.Errorf(apitypes.NoSuch, "%s", health.NotJoined(req.Node))
		}
		return nil, apitypes.Errorf(apitypes.NoSuch, "there is no node %s", req.Node)
	}
	ctx, cancel := context.WithTimeout(r.Ctx, ChangeLimit)
	defer cancel()
	if err := r.Backend.RemoveMember(ctx, req.Node); err != nil {
		return nil, err
	}
	r.Trail.Record(r.Ctx, r.By, "removed node "+req.Node+" from the cluster")
	return &apitypes.Change{Changed: true, Text: "node " + req.Node + " is no longer a member", Object: req.Node, Notes: r.stillNamed(req.Node)}, nil
}

// Recover makes this node a majority by itself. A dry run only gives the account.
func (r *Request) Recover(req apitypes.RecoverRequest) (*apitypes.Recovery, error) {
	ctx, cancel := context.WithTimeout(r.Ctx, ChangeLimit)
	defer cancel()
	out, err := r.Backend.Prospect(ctx)
	if err != nil {
		return nil, err
	}
	st := r.Backend.State()
	if self := r.Backend.Self(); st.Config.Policy.IsRemoteNode(self) {
		return nil, unsafe(rules.RemoteNodeVotes.Code, self, "%s is a remote node, and cannot vote: recover the cluster on another node, or rebuild it from a backup", self)
	}
	out.Changed, out.Config = lookup.Time(st.Clock), st.Config.Version
	if out.Majority {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "the cluster has quorum: no recovery is needed")
	}
	if c := r.Backend.Cluster(); c.Unaddressed() { // then the silence of the others proves nothing
		return nil, unsafe(fault.AddressMissing, c.Self, "%s", c.AddressFault())
	}
	if err := r.allSilent(ctx, out.Names()); err != nil {
		return nil, err
	}
	if r.DryRun {
		return out, nil
	}
	who, now := r.By, time.Now()
	cmd := state.Recovered{Node: out.Node, Account: out.Account()}
	for _, m := range out.Others {
		if !slices.Contains(req.Off, m.Name) {
			return nil, unsafe(MayBeOn, m.Name, "%s was not confirmed as off: recovery requires all other members to be powered off", m.Name)
		}
		if !m.Witness {
			receipt, err := r.confirmedOff(m, who, now)
			if err != nil {
				return nil, err
			}
			cmd.Receipts = append(cmd.Receipts, receipt)
		}
	}
	r.Log.Warn("recovering the cluster without quorum", "author", who, "account", cmd.Account)
	if err := r.Backend.Recover(ctx, req.Off, state.Command{By: who, Recovered: &cmd}); err != nil {
		return nil, unsafe(MayLoseChanges, "", "nothing was recovered: %v", err)
	}
	out.Done = true
	return out, nil
}

// confirmedOff is a person's word that a member is off, in whatever boot it was last seen.
func (s *Service) confirmedOff(m apitypes.Missing, who string, now time.Time) (fencing.Receipt, error) {
	spec := fencing.Spec{ID: fencing.OpID("recover-" + m.Name), Target: m.Name, Boot: s.newestBoot(m.Name), Action: fencing.Off}
	receipt, err := fencing.ManualReceipt(spec, fencing.ManualConfirm{Who: who, Typed: m.Name}, m.Heard, now)
	if err != nil {
		return receipt, unsafe(MayBeOn, m.Name, "%s may be on: its last heartbeat was %v ago; switch it off, and wait until its heartbeats stop", m.Name, now.Sub(m.Heard).Round(time.Millisecond))
	}
	return receipt, nil
}

// Leave drains this node and takes it out of the cluster, which the rules judge as its standby. The answer comes
// when it is out; the daemon ends after that. With giveUp it also ends without a majority that lets it go.
func (r *Request) Leave(giveUp bool) (*apitypes.Change, error) {
	self := r.Backend.Self()
	leave := func(by func(context.Context) error, notes []string) (*apitypes.Change, error) {
		if err := by(r.Ctx); err != nil {
			return nil, err
		}
		r.Log.Info("this node left the cluster", "author", r.By)
		return &apitypes.Change{Changed: true, Text: "node " + self + " left the cluster", Object: self, Notes: notes}, nil
	}
	if giveUp { // of the configuration of the others nothing is known
		return leave(r.Backend.GiveUp, nil)
	}
	if st := r.Backend.State(); r.Backend.Cluster().Quorum && st.Nodes[self] != nil {
		standby := ofNodes(guard.Leave, self, false, "", state.Command{SetNode: &state.SetNode{Node: self, Standby: new(true)}})
		if _, _, err := r.Judge(st, standby, &inquiry.Answers{}); err != nil {
			refusal := apitypes.AsError(err)
			if len(refusal.Findings) > 0 {
				refusal.Message = refusal.Findings[0].Text + " (to leave anyway, first run: crm node standby -F " + self + ")"
			}
			return nil, refusal
		}
	}
	if r.Backend.Cluster().Quorum { // afterwards the node cannot write to the log
		r.Trail.Record(r.Ctx, r.By, "requested that node "+self+" leaves the cluster")
	}
	return leave(r.Backend.Leave, r.stillNamed(self))
}
