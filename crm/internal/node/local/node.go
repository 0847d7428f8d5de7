// Package local gives the daemon's services access to the node on which they run.
package local

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/node/fenceloop"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// Node gives a service this node's name, logger, replicated state and membership view.
type Node struct {
	Name    string
	Log     hclog.Logger
	Machine Machine
	View    func() core.View
}

// Machine is this node's copy of the replicated state. A waiter takes a channel before it reads the state, so that it
// misses no change.
type Machine interface {
	State() *state.State
	// Changed returns a channel that is closed at the next change of the cluster state.
	Changed() <-chan struct{}
	// Applied is like Changed, but also reports the runs of jobs and the controller's decisions.
	Applied() <-chan struct{}
	// Await returns when the state fulfils a condition, or with the error of ctx.
	Await(ctx context.Context, holds func(*state.State) bool) error
}

// ProposeFunc writes a command to the log. A refusal is returned as an error.
type ProposeFunc func(context.Context, state.Command) error

// OrderFunc writes a command to the log if this node still leads in a term, and reports whether the log has taken it.
type OrderFunc func(ctx context.Context, term uint64, cmd state.Command) bool

// PeerFunc returns a client for another member's API. The caller closes the client.
type PeerFunc func(node string) (*api.Client, error)

// Leadership is the latest decision of this node's controller, and the term in which it was made.
type Leadership struct {
	Term     uint64
	Decision *control.Decision
}

// Joined reports whether this daemon is a member of the cluster now.
func (n Node) Joined() bool {
	return fenceloop.Joined(n.Machine.State().Nodes[n.Name], n.View())
}

// JoinedIn reports whether a state includes the join of this daemon. Earlier states are replayed from the log, and may be old.
func (n Node) JoinedIn(s *state.State) bool {
	return s.Nodes[n.Name] != nil && s.Nodes[n.Name].Incarnation == n.View().Incarnation
}

// MemberAddresses returns the cluster addresses by member.
func (n Node) MemberAddresses() map[string][]string {
	addresses := map[string][]string{}
	for _, m := range n.View().Members {
		addresses[m.Name] = m.Addresses
	}
	return addresses
}

// ReportEnd proposes the end of a supervised command, once this daemon is known, if the state still waits for it.
func (n Node) ReportEnd(ctx context.Context, propose ProposeFunc, token uint64, end jobstate.End, as func(jobstate.Report) state.Command) {
	incarnation := n.View().Incarnation
	cmd := as(jobstate.Report{Node: n.Name, Incarnation: incarnation, Token: token, End: end})
	cmd.By = n.Name
	if n.Machine.Await(ctx, func(s *state.State) bool { return s.Nodes[n.Name] != nil && s.Nodes[n.Name].Incarnation == incarnation }) != nil ||
		state.Rehearse(n.Machine.State(), cmd) != nil {
		return
	}
	if err := propose(ctx, cmd); err != nil && !errors.Is(err, context.Canceled) {
		n.Log.Debug("the result of a command arrived too late", "token", token, "reason", err)
	}
}

// Ask calls another member's API over a connection of its own.
func Ask[T any](peer PeerFunc, node string, call func(*api.Client) (T, error)) (answer T, err error) {
	client, err := peer(node)
	if err != nil {
		return answer, err
	}
	defer client.Close()
	return call(client)
}

// OutputLimit is how long a member has to send the output of a command.
const OutputLimit = 4 * time.Second
