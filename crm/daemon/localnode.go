package daemon

import (
	"context"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/node/fenceloop"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// localNode gives a service this node's name, logger, replicated state and membership view.
type localNode struct {
	name    string
	log     logger
	machine *machine
	view    func() core.View
}

// proposeFunc writes a command to the log. A refusal is returned as an error.
type proposeFunc func(context.Context, state.Command) error

// peerFunc returns a client for another member's API. The caller closes the client.
type peerFunc func(node string) (*api.Client, error)

func (d *Daemon) local() localNode {
	return localNode{name: d.name, log: d.log, machine: d.machine, view: d.member.View}
}

func (n localNode) joined() bool {
	return fenceloop.Joined(n.machine.State().Nodes[n.name], n.view())
}

func (n localNode) joinedIn(s *state.State) bool {
	return s.Nodes[n.name] != nil && s.Nodes[n.name].Incarnation == n.view().Incarnation
}

func (n localNode) memberAddresses() map[string][]string {
	addresses := map[string][]string{}
	for _, m := range n.view().Members {
		addresses[m.Name] = m.Addresses
	}
	return addresses
}
