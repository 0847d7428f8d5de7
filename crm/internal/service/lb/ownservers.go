package lb

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/service/track"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A server block may have the address of a node, where a resource serves it; an import leaves it so. Nothing in
// the configuration ties the two together, so a resource counts as the server if it names the server's port.

// ownServers tells of such servers whose resource stops.
func (e *Effects) ownServers(c change, s balance.Service, actions []policy.Action) {
	if s.Clone != "" {
		return
	}
	members := c.with.members(s)
	now := s.Decide(members, c.with.Settings(c.id), c.old.Assign(c.without.members(c.old), c.without.Verdicts(c.oldID)))
	var gone []string
	left := 0
	for _, server := range now.Servers {
		if !server.InRotation || server.State == balance.Failed {
			continue
		}
		node, port := c.without.nodeAt(server.Server), s.Target(server.Server).Port
		resource := c.without.serving(actions, policy.TaskStop, node, port)
		if resource == "" {
			left++
			continue
		}
		what := fmt.Sprintf("%s stops on %s", resource, node)
		e.Resets = append(e.Resets, fmt.Sprintf("%s, so connections from %s to %s fail until a health check notices; to avoid this, first run 'crm lb drain %[2]s %[3]s --wait'", what, c.oldID, server.Name))
		gone = append(gone, what+", where it serves as "+server.Name)
	}
	comes := func(server balance.ServerStatus) bool { // by a restart or a move
		return server.State != balance.Drained && c.with.serving(actions, policy.TaskStart, c.with.nodeAt(server.Server), s.Target(server.Server).Port) != ""
	}
	if len(gone) > 0 && left == 0 && !slices.ContainsFunc(now.Servers, comes) {
		e.Unserved = append(e.Unserved, fmt.Sprintf("%s is left without a working server: %s", c.id, strings.Join(gone, "; ")))
	} else if now.Good >= s.Quorum && c.staying(s, now, actions) < s.Quorum {
		e.Unserved = append(e.Unserved, belowQuorum(c.id, s, true))
	}
}

// staying counts the servers, drained ones too, that have not failed and whose resource does not stop for good.
func (c change) staying(s balance.Service, now balance.Status, actions []policy.Action) (n int) {
	for _, server := range now.Servers {
		node, port := c.without.nodeAt(server.Server), s.Target(server.Server).Port
		if server.State != balance.Failed && (c.without.serving(actions, policy.TaskStop, node, port) == "" || c.with.serving(actions, policy.TaskStart, node, port) != "") {
			n++
		}
	}
	return n
}

// nodeAt is the node that has a server's address on one of its links, or "".
func (v View) nodeAt(server balance.Server) string {
	for node, links := range v.Addresses {
		for _, text := range links {
			if at, err := netip.ParseAddrPort(text); err == nil && at.Addr() == server.Address {
				return node
			}
		}
	}
	return ""
}

// serving names the resource for a port that some actions start or stop on a node, or is "".
func (o Outlook) serving(actions []policy.Action, task, node string, port int) string {
	if node == "" {
		return ""
	}
	for _, a := range actions {
		if name := state.BaseName(a.Resource); a.Task == task && a.Node == node && track.ListensOn(o.Find(name), port) {
			return name
		}
	}
	return ""
}
