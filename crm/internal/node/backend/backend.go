package backend

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
)

// Backend is what the API asks of the daemon that it speaks for. Every member
// can answer every question and take every change: reads come from its own copy
// of the state, changes go through the log.
//
// Other modules may implement Backend, so new features go into [Services].
type Backend interface {
	// Self is this node's name.
	Self() string
	// Version is the binary's version.
	Version() string
	// State is the state as this node has applied it. It is immutable.
	State() *state.State
	// Changed is closed when a newer State is there, or a newer Cluster.
	Changed() <-chan struct{}
	// Cluster is the membership as this node sees it.
	Cluster() apitypes.Cluster
	// Decision is what the designated controller is about to do, as far as this
	// node can tell: decided on its own copy of the state.
	Decision(now time.Time) (*decide.Decision, error)
	// Propose brings a command to the log and waits until it is applied here. At
	// is filled in. The error is of kind ErrNoQuorum when there is no leader, and
	// ErrUnknown when nobody can say whether the command got through.
	Propose(ctx context.Context, cmd state.Command) (state.Outcome, error)
	// Sync waits until State has everything that was acknowledged anywhere before the
	// call. It fails without a leader.
	Sync(ctx context.Context) error
	// TakeOver makes this node a majority without the other one of two, of which the
	// receipt says that it is off. Unless acceptLoss, it is refused where this node may
	// lack what the other one acknowledged.
	TakeOver(ctx context.Context, r fencing.Receipt, who string, acceptLoss bool) error
	// Prospect says what this node would go on with if it had to go on alone. The state's
	// part is filled in by the caller.
	Prospect(ctx context.Context) (*apitypes.Recovery, error)
	// Recover makes this node a majority by itself, though most others are lost: all
	// members that off names have no power. cmd is the first thing that is decided then.
	Recover(ctx context.Context, off []string, cmd state.Command) error
	// CreateToken makes a token that lets one machine join within ttl.
	CreateToken(ctx context.Context, ttl time.Duration) (token string, expires time.Time, err error)
	// RemoveMember takes a member that is down out of the cluster, for good.
	RemoveMember(ctx context.Context, name string) error
	// Rekey gives this node new keys. The daemon begins again after that, and what it
	// runs goes on.
	Rekey(ctx context.Context) error
	// Leave drains this node and takes it out of the cluster, for good. The daemon
	// ends after that.
	Leave(ctx context.Context) error
	// Heartbeat says when a heartbeat of the node's present boot was last heard,
	// zero if never.
	Heartbeat(node string) time.Time
	// TestAlerts sends a test to each recipient of the configured alerts, or of one.
	TestAlerts(ctx context.Context, alert string) []apitypes.AlertTest
	// Agents are those of this node.
	Agents() AgentSource
	// FenceLevels says how this node would fence another one, asking its devices.
	FenceLevels(ctx context.Context, node string) apitypes.FenceLevels
}
