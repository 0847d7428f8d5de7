package daemon

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/node/fenceloop"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

var _ api.ExtendedBackend = (*Daemon)(nil)

// Self is this node's name.
func (d *Daemon) Self() string { return d.name }

// Version is the binary's.
func (d *Daemon) Version() string { return d.cfg.Version }

// State is the state as applied here.
func (d *Daemon) State() *state.State { return d.machine.State() }

// Sync waits until this node knows all that was acknowledged before.
func (d *Daemon) Sync(ctx context.Context) error {
	end := d.logWaits.begin()
	if err := end(d.member.Barrier(ctx)); err != nil {
		return err
	}
	if h := d.machine.State().Repairs.Held; h != nil {
		return h.Refusal()
	}
	return nil
}

// Changed is closed at the next change of the state or the view.
func (d *Daemon) Changed() <-chan struct{} { return d.machine.Changed() }

// Decision is the decision on the state as applied here, with the pauses that this
// node's controller knows of.
func (d *Daemon) Decision(now time.Time) (*control.Decision, error) {
	is, err := d.decisionAt(now.Add(d.clockOffset()))
	known := d.pauses.Load()
	if err != nil || known == nil {
		return is, err
	}
	own := *is
	own.Pauses = slices.DeleteFunc(slices.Clone(known.pauses), func(p control.Pause) bool { return !now.Before(p.Until) })
	own.CrashLoops = slices.DeleteFunc(slices.Clone(known.loops), func(l control.CrashLoop) bool { return !now.Before(l.Until) })
	return &own, nil
}

func (d *Daemon) clockOffset() time.Duration { return d.member.View().ClockOffset(time.Now()) }

// crashLoops is what the controller knows of them, for the API. Each pause belongs to a loop.
type crashLoops struct {
	pauses []control.Pause
	loops  []control.CrashLoop
}

func (d *Daemon) noteCrashLoops(now crashLoops) {
	if len(now.loops) > 0 {
		d.pauses.Store(&now)
	} else if d.pauses.Load() != nil {
		d.pauses.Store(nil)
	}
}

func (d *Daemon) decisionAt(now time.Time) (is *control.Decision, err error) {
	d.deciding.Lock() // the controller may be making this very decision, and two at once take twice the memory
	last := d.decision.Load()
	d.deciding.Unlock()
	v := d.member.View()
	s := d.machine.State()
	if v.Leading && servesReaders(last, s, now) {
		return last, nil
	}
	if p := d.machine.defects.catch("the policy engine", func() {
		is, err = control.DecideNeeding(s, now, v.LeaderName, v.Quorum, d.Cluster().NeededNodes()...)
	}); p != nil {
		return nil, p
	}
	return is, err
}

// servesReaders reports whether the controller's decision may be shown in place of a new one. It may for a second.
// A large one is costly, and serves longer unless a rule or a move ends meanwhile.
func servesReaders(d *control.Decision, s *state.State, now time.Time) bool {
	const perResource = time.Millisecond
	if d == nil || d.Index != s.Index {
		return false
	}
	passed := func(t time.Time) bool { return !t.IsZero() && !now.Before(t) }
	age, life := now.Sub(d.At).Abs(), perResource*time.Duration(len(d.Plan.Placement))
	return age < time.Second || age < life && !passed(d.Plan.RecheckAt) && !passed(s.NextExpiry(d.At))
}

// stateOf is a member's state for people and scripts. Only a leader declares a member lost, so
// without quorum it would stay suspect for ever. It is shown as lost once it has been silent for
// the failure timeout, or if it is heard and does not hear this node.
func stateOf(v core.View, m core.MemberView) core.State {
	silent := time.Since(m.LastHeard)
	oneWay := silent < core.DefaultConfig().Heartbeat*2
	if !v.Quorum && m.State == core.StateSuspect && (oneWay || silent >= v.FailureTimeout) && !m.Answers {
		return core.StateLost
	}
	return m.State
}

// firstContact is how long after its start a daemon takes the lack of a majority for normal: it
// has to hear the others, and they may have to elect a leader.
const firstContact = 5 * time.Second

// Cluster is the membership as seen here.
func (d *Daemon) Cluster() api.Cluster {
	v := d.member.View()
	c := api.Cluster{
		Name: v.ClusterName, ID: v.ClusterID, Self: v.SelfName, Leader: v.LeaderName, Term: v.Term, Quorum: v.Quorum,
		DiskAge: v.DiskAge.Milliseconds(), Disk: d.disk(), Voters: v.Voters(), Format: v.Format, Strays: d.scans.strays.list(d.machine.State(), d.name),
	}
	c.AtBoot, c.FailureTimeout = d.atBoot().Sentences(), v.FailureTimeout
	now := time.Now()
	c.FailureTimeoutMS, c.ClockOffset = v.FailureTimeout.Milliseconds(), v.ClockOffset(now)
	c.Unfit, c.LostAlerts = d.lacks().Sentences(), d.alerts.lostAlerts.Warnings(time.Now())
	c.Unmended, c.Stalled = d.balancing.Unmended(), v.Quorum && d.stall.lasts(time.Now())
	c.ShutOut, c.StoreFaults = d.firewall.ShutOut(v), d.coordination.faults()
	c.Defects = d.machine.defects.faults()
	if target := d.offTarget(); target != "" {
		c.Defects = append(c.Defects, fault.Fault{Code: fault.PendingOff, Object: target, Text: "its request to power off " + target + " may still take effect"})
	}
	if text := d.notWatched(); text != "" {
		c.Unwatched = []string{text}
	}
	c.MissingAddresses = d.ownAddresses.missing(v)
	if d.folder.gone() {
		c.StateGone = d.cfg.StateDir
	}
	if !v.Quorum {
		c.Starting = time.Since(d.started) < firstContact && !d.joined()
		c.MayRun, c.Demoted, c.Standalone = d.exec.MayRun(), d.exec.DemotedAlone(), d.standalone.active()
		c.Unserved = d.standalone.latest.Load().Unserved
	}
	for _, m := range v.Members {
		am := api.Member{
			Name: m.Name, Number: uint64(m.ID), Addresses: m.Addresses, Voter: m.Voter, Witness: m.Witness, Observer: m.Observer, State: stateOf(v, m).String(), Boot: m.Boot, Needed: m.State == core.Up && v.Needs(m.Name),
			Incarnation: m.Incarnation, LastHeard: m.LastHeard, Rests: m.Voted && !m.Voter && !m.Witness && c.Voters < core.MaxVoters,
			SpareAddresses: m.Spare, CutFrom: m.CutFrom, DiskHangs: m.DiskHangs, Unprobed: m.Unprobed, SilentMS: m.Longest.Machine.Milliseconds(), DaemonSilentMS: m.Longest.Daemon.Milliseconds(),
		}
		for i, l := range m.Links {
			link := api.Link{
				Index: i, Up: l.Up, RTT: float64(l.RTT.Microseconds()) / 1000, Loss: l.Loss, Degraded: l.Degraded, Priority: l.Priority, Used: l.Used,
			}
			if i < len(m.Addresses) {
				link.Address = m.Addresses[i]
			}
			if !l.Up {
				link.AnsweredBy = v.Named(d.net.AnsweredBy(m.ID, i)).Name
			}
			am.Links = append(am.Links, link)
		}
		if c.Members = append(c.Members, am); m.Awaited {
			c.Awaited = append(c.Awaited, m.Name)
		}
	}
	c.Needed = c.Voters/2 + 1
	if c.Alone = refused(v, d.net.Refused); c.Alone == "" {
		c.Alone = alone(v, c.Voters)
	}
	if c.Alone == api.AloneReady || c.Alone == api.AloneFencing {
		c.ByHand = takeoverByHand(d.machine.State(), v)
	}
	if len(c.Awaited) > 0 {
		c.ByHand = fenceloop.SparesFormerVoter(d.machine.State(), c.Awaited[0])
		if d.net.Refused(v.Named(c.Awaited[0]).ID) {
			c.ByHand = "it refuses this node's certificate, as it would if this node had been removed"
		}
	}
	if c.Alone == api.AloneFencing || len(c.Awaited) > 0 {
		c.FenceError = d.takeoverFailed(d.machine.past.CutOff())
	}
	return c
}

// takeoverByHand says why this node would not fence the voter that it needs for a majority, or "".
func takeoverByHand(s *state.State, v core.View) string {
	if why := control.FencingSuspended(s); why != "" {
		return why
	}
	other := v.Fence.Name
	for _, m := range v.Members {
		if other == "" && m.Voter && m.ID != v.Self {
			other = m.Name
		}
	}
	if !s.HasDeviceFor(other) {
		return "no fence device can fence " + other
	}
	return ""
}

func alone(v core.View, voters int) api.Alone {
	switch {
	case v.Named(v.SelfName).Observer:
		return ""
	case v.Waiting && voters == 2, slices.ContainsFunc(v.Members, func(m core.MemberView) bool { return m.Awaited }):
		return api.AloneWaiting
	case v.Fence.ID != 0:
		return api.AloneFencing
	case voters != 2 || !v.Named(v.SelfName).Voter:
		return ""
	case v.Right:
		return api.AloneReady
	}
	return api.AloneNotYet
}

// Heartbeat is when a node was last heard.
func (d *Daemon) Heartbeat(node string) time.Time {
	return d.member.View().Named(node).LastHeard
}

// ProbeHost says how the machine of another member answers now, or "".
func (d *Daemon) ProbeHost(ctx context.Context, node string) string {
	return d.net.ProbeHost(ctx, d.member.View().Named(node).ID)
}

// CreateToken makes a join token.
func (d *Daemon) CreateToken(ctx context.Context, ttl time.Duration) (string, time.Time, error) {
	addresses := joinAddresses(d.member.View(), d.id.CanAdmit())
	if len(addresses) == 0 {
		return "", time.Time{}, &api.Error{Kind: api.NotApplicable, Message: "this node is an observer and cannot accept join requests, and no node that holds the cluster's CA key is online"}
	}
	token, err := d.id.NewToken(addresses)
	if err != nil {
		return "", time.Time{}, err
	}
	expires := time.Now().Add(ttl)
	if err := d.member.AddToken(ctx, token.ID, token.Verifier(), ttl); err != nil {
		return "", time.Time{}, err
	}
	return token.Reveal(), expires, nil
}

// maxJoinAddresses keeps a token short enough to be typed.
const maxJoinAddresses = 8

// joinAddresses returns the addresses that go into a join token: this node's, and those of other nodes
// in case this one is off when the token is used. Only a node with the authority's key admits members.
func joinAddresses(v core.View, canAdmit bool) (out []string) {
	if canAdmit {
		out = slices.Clone(v.Named(v.SelfName).Addresses)
	}
	for _, m := range signers(v) {
		if len(out)+len(m.Addresses) <= maxJoinAddresses {
			out = append(out, m.Addresses...)
		}
	}
	return out
}

// RemoveMember takes a member that is down out of the cluster.
func (d *Daemon) RemoveMember(ctx context.Context, name string) error {
	if n := d.machine.State().Nodes[name]; n != nil {
		if why := n.StillRuns(); why != nil { // members that run an older version do not check this
			return why
		}
		out, err := d.Propose(ctx, state.Command{By: d.name, Forget: &state.Forget{Node: name, Idle: true}})
		if err != nil {
			return err
		}
		if out.Refused != nil {
			return out.Refused
		}
	}
	return d.member.RemoveMember(ctx, name)
}

// admit answers a machine that wants to join.
func (d *Daemon) admit(ctx context.Context, r identity.JoinRequest) (identity.JoinAnswer, error) {
	roster, err := d.member.Roster(ctx)
	if err != nil {
		return identity.JoinAnswer{}, err
	}
	token := roster.Token(r.TokenID)
	if token == nil || !r.Verify(token.Hash) {
		return identity.JoinAnswer{}, &identity.Refusal{Code: identity.WrongToken, Reason: "the cluster does not recognize this token"}
	}
	if !r.Observer && d.machine.State().Config.Policy.IsRemoteNode(r.Name) {
		return identity.JoinAnswer{}, &identity.Refusal{Code: identity.ObserverOnly, Reason: "the configuration declares " + r.Name + " as a remote node"}
	}
	if err := d.forgetNamesake(ctx, roster, r.Name); err != nil {
		return identity.JoinAnswer{}, err
	}
	answer, err := d.member.Admit(ctx, membership.JoinRequest{
		Token: r.TokenID, Hash: token.Hash,
		Peer: core.Peer{Name: r.Name, Addresses: r.Addresses, Key: r.LinkKey, Cert: r.Cert}, Witness: r.Witness, Observer: r.Observer,
	})
	if err != nil {
		return identity.JoinAnswer{}, refusal(err)
	}
	if roster, err = d.member.Roster(ctx); err != nil {
		return identity.JoinAnswer{}, err
	}
	m := roster.Member(answer.Self.ID) // a repeated request may name another role than the first, which holds
	if m == nil {
		return identity.JoinAnswer{}, core.ErrRemoved
	}
	d.log.Info("a machine was admitted", "node", r.Name, "addresses", r.Addresses, "witness", m.Witness, "observer", m.Observer)
	return identity.JoinAnswer{ID: m.ID, Peers: append(answer.Members, answer.Self), WithholdAuthority: !getsAuthority(m.Witness, m.Observer)}, nil
}

// forgetNamesake drops the state of an earlier machine with the same name. That machine may
// have rejoined during its removal, and its boot count would then be applied to the new one.
func (d *Daemon) forgetNamesake(ctx context.Context, roster *core.Roster, name string) error {
	if roster.Named(name) != nil || d.machine.State().Nodes[name] == nil {
		return nil // a repeated request, or the first machine of that name
	}
	out, err := d.Propose(ctx, state.Command{By: d.name, Forget: &state.Forget{Node: name, Idle: true}})
	if err == nil && out.Refused != nil {
		err = &identity.Refusal{Code: identity.NameTaken, Reason: "an earlier machine with the same node name is not known to be off: " + out.Refused.Error()}
	}
	return err
}

// refusal gives the joiner the reason in words that it can act on.
func refusal(err error) error {
	for _, k := range []struct {
		err  error
		code identity.RefusalCode
	}{
		{core.ErrTokenUsed, identity.TokenUsed},
		{core.ErrTokenExpired, identity.TokenExpired},
		{core.ErrTokenUnknown, identity.WrongToken},
		{core.ErrNameTaken, identity.NameTaken},
		{core.ErrFull, identity.ClusterFull},
		{core.ErrWitness, identity.WitnessTaken},
		{membership.ErrTooOld, identity.VersionTooNew},
	} {
		if errors.Is(err, k.err) {
			return &identity.Refusal{Code: k.code, Reason: err.Error()}
		}
	}
	return err
}
