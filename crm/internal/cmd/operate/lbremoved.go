package operate

import (
	"context"
	"net/netip"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// A server that was removed from the configuration keeps its connections, and has no name any more.
// 'crm lb drain' takes its address, so that one can wait for them.

// remnantsAt counts the connections to removed servers at IP or IP:PORT.
func remnantsAt(vs api.VirtualServer, address string) (connections int) {
	for _, r := range vs.Removed {
		if at, err := netip.ParseAddrPort(r.Address); r.Address == address || err == nil && at.Addr().String() == address {
			connections += r.Connections
		}
	}
	return connections
}

// drainRemoved follows the refusal to drain a server that is not known. If the word is the address of a removed
// one, there is nothing to set, and only the wait is left.
func drainRemoved(ctx context.Context, a *console.App, resource, word string, wait bool, refusal error) error {
	vs, _, err := findServer(ctx, a, resource, "")
	if err != nil || len(vs.Removed) == 0 {
		return refusal
	}
	if remnantsAt(vs, word) == 0 {
		a.Note("note: a removed server goes by its address, as in 'crm lb drain %s %s --wait'", resource, vs.Removed[0].Address)
		return refusal
	}
	c := &api.Change{Object: resource, Text: word + " was removed from " + resource + ", and gets no new connections"}
	if err := a.ShowChange(c, nil); err != nil || !wait {
		return err
	}
	return awaitRemoved(ctx, a, resource, word)
}

// awaitRemoved counts the connections to a removed server until there are none.
func awaitRemoved(ctx context.Context, a *console.App, resource, address string) error {
	for began, told := time.Now(), -1; ; {
		vs, _, err := findServer(ctx, a, resource, "")
		left := remnantsAt(vs, address)
		switch {
		case err != nil:
			return err
		case nameAt(vs.Servers, address) != address:
			return exit.Errorf(exit.Failure, "%s is a server of %s again, and is not drained", address, resource)
		case vs.Director == "" || vs.Counted && left == 0:
			a.Note("no connection of %s to %s is left", resource, address)
			return nil
		case a.Wait > 0 && time.Since(began) > time.Duration(a.Wait):
			return exit.Errorf(exit.Timeout, "%s may still have connections after %s: see 'crm lb %s'", address, time.Duration(a.Wait), resource)
		case vs.Counted && left != told:
			told = left
			a.Note("%s left", plain.Count(left, "connection"))
		}
		if !console.Sleep(ctx, drainPoll) {
			return exit.Errorf(exit.Failure, "interrupted: %s may still have connections", address)
		}
	}
}
