package health

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func (b *builder) noDecision() {
	if b.undecided != nil {
		b.warn(NoDecision, "the policy engine has failed, so nothing is started, stopped or recovered: %v", b.undecided)
	}
}

func (b *builder) riskyOptions() {
	if !b.out.Options.Fencing {
		b.warn(lint.FencingDisabled, "fencing is switched off (fencing-enabled=false): after the loss of a node, two nodes may write to the same data").
			fix("crm configure property fencing-enabled=true")
	}
	if !b.fences() && b.cluster.Alone == apitypes.AloneReady && b.cluster.Quorum && b.needsQuorum() {
		b.warn(TakeoverByHand, "%s", b.cluster.Takeover())
	}
	if b.out.Options.FencingUnneeded && len(b.out.Jobs) > 0 {
		b.warn(Unfenceable, "there is no fence device: a job that runs on a lost node waits for 'crm node confirm-off'")
	}
	if b.out.Options.NoMajority {
		b.warn(lint.MajorityIgnored, "quorum is ignored (no-quorum-policy=ignore): an isolated node keeps its resources running, and only fencing prevents them from running twice").
			fix("crm configure property no-quorum-policy=stop")
	}
}

func (b *builder) notConfigured() {
	if b.state.Config.Version == 0 && b.joined() {
		b.warn(NotConfigured, "nothing is configured yet: run 'crm apply FILE'")
	}
}

// catchingUp warns of a state from before this daemon's start. The daemon has quorum as soon as it hears a leader,
// but its state may still show it as the member that it was before it was fenced.
func (b *builder) catchingUp() {
	self := b.cluster.Self
	switch n := b.state.Nodes[self]; {
	case b.joined():
	case b.state.Config.Version == 0:
		b.warn(CatchingUp, "%s is catching up with the cluster, and has not read the configuration yet", self).on(self)
	case b.cluster.Quorum && n != nil && n.Phase == state.PhaseMember:
		b.warn(CatchingUp, "%s is catching up with the cluster, so this status may be out of date", self).on(self)
	}
}

// joined reports whether this daemon has applied its own join, which it proposes once it has caught up with the log.
// Until then its state may be any state of the past.
func (b *builder) joined() bool {
	n := b.state.Nodes[b.cluster.Self]
	if n == nil || n.Phase != state.PhaseMember {
		return false
	}
	return !slices.ContainsFunc(b.cluster.Members, func(m apitypes.Member) bool {
		return m.Name == b.cluster.Self && (m.Boot > n.Boot || m.Boot == n.Boot && m.Incarnation > n.Incarnation)
	})
}

func (b *builder) orderLoops() {
	for _, p := range policy.OrderLoops(b.state.Config.Policy) {
		b.warn(syntax.OrderLoop, "%s", p.Text).At = p.Pos
	}
}

// AclsWait reports whether enable-acl is on, and was never switched on under a version that enforces it.
//
// The first release stored the option and let nobody in. Invariant: neither an upgrade nor an unrelated change
// opens the cluster to the users of such a configuration.
func AclsWait(c *state.Config) bool { return !c.Cluster.ACLs && config.ACLsEnabled(c.Policy) }

// AclsWaitText is the warning for [AclsWait].
const AclsWaitText = "enable-acl was set under a version that did not enforce it, so the acl blocks grant nothing yet: review 'crm access list', then set it to false and to true"

func (b *builder) unenforcedACLs() {
	if AclsWait(&b.state.Config) {
		b.warn(ACLsNotEnforced, "%s", AclsWaitText)
	}
}
