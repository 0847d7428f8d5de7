package health

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func noDecision(b *report.Builder) {
	if b.Undecided != nil {
		b.Warn(NoDecision, "the policy engine has failed, so nothing is started, stopped or recovered: %v", b.Undecided)
	}
}

func riskyOptions(b *report.Builder) {
	if !b.Out.Options.Fencing {
		b.Warn(lint.FencingDisabled, "fencing is switched off (fencing-enabled=false): after the loss of a node, two nodes may write to the same data").
			WithFix("crm configure property fencing-enabled=true")
	}
	if !fences(b) && b.Cluster.Alone == apitypes.AloneReady && b.Cluster.Quorum && needsQuorum(b) {
		b.Warn(TakeoverByHand, "%s", b.Cluster.Takeover())
	}
	if b.Out.Options.FencingUnneeded && len(b.Out.Jobs) > 0 {
		b.Warn(Unfenceable, "there is no fence device: a job that runs on a lost node waits for 'crm node confirm-off'")
	}
	if b.Out.Options.NoMajority {
		b.Warn(lint.MajorityIgnored, "quorum is ignored (no-quorum-policy=ignore): an isolated node keeps its resources running, and only fencing prevents them from running twice").
			WithFix("crm configure property no-quorum-policy=stop")
	}
}

func notConfigured(b *report.Builder) {
	if b.State.Config.Version == 0 && joined(b) {
		b.Warn(NotConfigured, "nothing is configured yet: run 'crm apply FILE'")
	}
}

// catchingUp warns of a state from before this daemon's start. The daemon has quorum as soon as it hears a leader,
// but its state may still show it as the member that it was before it was fenced.
func catchingUp(b *report.Builder) {
	self := b.Cluster.Self
	switch n := b.State.Nodes[self]; {
	case joined(b):
	case b.State.Config.Version == 0:
		b.Warn(CatchingUp, "%s is catching up with the cluster, and has not read the configuration yet", self).On(self)
	case b.Cluster.Quorum && n != nil && n.Phase == state.PhaseMember:
		b.Warn(CatchingUp, "%s is catching up with the cluster, so this status may be out of date", self).On(self)
	}
}

// joined reports whether this daemon has applied its own join, which it proposes once it has caught up with the log.
// Until then its state may be any state of the past.
func joined(b *report.Builder) bool {
	n := b.State.Nodes[b.Cluster.Self]
	if n == nil || n.Phase != state.PhaseMember {
		return false
	}
	return !slices.ContainsFunc(b.Cluster.Members, func(m apitypes.Member) bool {
		return m.Name == b.Cluster.Self && (m.Boot > n.Boot || m.Boot == n.Boot && m.Incarnation > n.Incarnation)
	})
}

func orderLoops(b *report.Builder) {
	for _, p := range policy.OrderLoops(b.State.Config.Policy) {
		b.Warn(syntax.OrderLoop, "%s", p.Text).At = p.Pos
	}
}

// AclsWait reports whether enable-acl is on, and was never switched on under a version that enforces it.
//
// The first release stored the option and let nobody in. Invariant: neither an upgrade nor an unrelated change
// opens the cluster to the users of such a configuration.
func AclsWait(c *state.Config) bool { return !c.Cluster.ACLs && config.ACLsEnabled(c.Policy) }

// AclsWaitText is the warning for [AclsWait].
const AclsWaitText = "enable-acl was set under a version that did not enforce it, so the acl blocks grant nothing yet: review 'crm access list', then set it to false and to true"

func unenforcedACLs(b *report.Builder) {
	if AclsWait(&b.State.Config) {
		b.Warn(ACLsNotEnforced, "%s", AclsWaitText)
	}
}
