package lbcmd

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

func newLBDrain(app *console.App) *cobra.Command {
	var length time.Duration
	cmd := &cobra.Command{
		Use:   "drain VIRTUAL-SERVER SERVER",
		Short: "Stop sending new connections to a server, and let open ones finish",
		Long: `Stop sending new connections to a server. Open connections continue. The drain lasts until
'crm lb ready' or until --for expires, and survives an apply, a restart or a change of director.
With --wait the command returns when the last connection has closed. If the director's count
may be incomplete, as with return = "route" for five days after a change of director, the
command reports this and exits with 1; -y accepts the count.
Specify a removed server that still has connections by its address.`,
		Example:           "  crm lb drain web_lb app2\n  crm lb drain web_lb app2 --for 30min --wait\n  crm lb drain web_lb app2 --wait=10min",
		Args:              console.Takes(2, 2, "a virtual server and one of its servers"),
		ValidArgsFunction: app.Offer(serverNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			seconds := int64((length + time.Second - 1) / time.Second)
			server := serverName(cmd.Context(), app, args[0], args[1])
			err := setServer(cmd.Context(), app, args[0], server, "drain", api.ServerRequest{For: seconds})
			if refusal, ok := errors.AsType[*api.Error](err); ok && refusal.Kind == api.NoSuch {
				return drainRemoved(cmd.Context(), app, args[0], server, cmd.Flags().Changed("wait"), err)
			} else if err != nil {
				return err
			}
			if !cmd.Flags().Changed("wait") {
				noteOtherUses(cmd.Context(), app, args[0], server)
				return nil
			}
			return awaitDrained(cmd.Context(), app, args[0], server)
		},
	}
	cmd.Flags().Var((*console.Duration)(&length), "for", "return the server to service after this time")
	return cmd
}

// drainEnd says how a drained server gets connections again.
func drainEnd(drain api.ManualRule) string {
	if drain.Expires.IsZero() {
		return "returns to service with '" + drain.Undo + "'"
	}
	return "returns to service automatically at " + console.Stamp(drain.Expires)
}

// drainDoubt says why a server may have connections although none is counted, or is "".
func drainDoubt(vs api.VirtualServer, s balance.ServerStatus) string {
	switch {
	case vs.Director == "" && vs.Adopts:
		return vs.Resource + " is not running now, and its connections resume when it starts again"
	case s.Name == "" && vs.Clone == "" && len(vs.Removed) > 0:
		return "the server was removed, and 'crm lb " + vs.Resource + "' shows connections to removed servers"
	case vs.Takeover != nil && s.Uncounted:
		return uncounted(vs)
	}
	return ""
}

// alsoUsing are the commands that drain a server's address in the other virtual servers that send
// connections to it, or have some there. It may have another name in those.
func alsoUsing(all []api.VirtualServer, resource string, s balance.ServerStatus) (commands []string) {
	for _, vs := range all {
		for _, o := range vs.Servers {
			if vs.Resource != resource && vs.Director != "" && o.Address == s.Address && (o.InRotation || o.Connections > 0) {
				commands = append(commands, "'crm lb drain "+vs.Resource+" "+o.Name+" --wait'")
			}
		}
	}
	return commands
}

const otherUses = "Other virtual servers still use the address of this server. Before you work on that machine, also run %s"

// noteOtherUses names the drains that a server needs besides this one. The drain stands whether that is known or not.
func noteOtherUses(ctx context.Context, a *console.App, resource, server string) {
	all, _ := a.API().VirtualServers(ctx, "")
	for _, vs := range all {
		if i := slices.IndexFunc(vs.Servers, func(s balance.ServerStatus) bool { return s.Name == server }); i >= 0 && vs.Resource == resource {
			if others := alsoUsing(all, resource, vs.Servers[i]); len(others) > 0 {
				a.Note(otherUses, strings.Join(others, ", "))
			}
		}
	}
}

// endDrainWait ends the wait for a server for which no connection is counted. others drain its address elsewhere.
func endDrainWait(a *console.App, vs api.VirtualServer, s balance.ServerStatus, server string, drain api.ManualRule, others ...string) error {
	doubt := drainDoubt(vs, s)
	if doubt == "" && len(others) > 0 {
		a.Note("%s has no open connections to the server; %s %s", vs.Resource, server, drainEnd(drain))
		a.Note(otherUses, strings.Join(others, ", "))
		return nil
	}
	if doubt == "" {
		a.Note("no connection is left: %s is ready for maintenance, and %s", server, drainEnd(drain))
		if vs.Clone != "" && server == vs.Director {
			a.Note("%s still runs the load balancer: before a reboot, run 'crm node standby %[1]s'", server)
		}
		if vs.Clone != "" {
			a.Note("A manual stop of %s counts as a failure. Stop it with 'crm resource ban %[1]s %s', and start it with 'crm resource clear %[1]s %[2]s'", vs.Clone, server)
		}
		return nil
	}
	a.Note("no open connections to %s were found, but %s", server, doubt)
	a.Note("To check for open connections, run 'ss -tn state established' on the server. The server stays drained, and %s", drainEnd(drain))
	if len(others) > 0 {
		a.Note(otherUses, strings.Join(others, ", "))
	}
	if a.Yes {
		return nil
	}
	return exit.Refuse(exit.Failure, clicodes.DrainUncertain, "%s may still have connections; use -y to treat the server as idle", server)
}

// awaitDrained counts a server's connections until there are none.
func awaitDrained(ctx context.Context, a *console.App, resource, server string) error {
	began, told := time.Now(), -1
	for first := true; ; first = false {
		vs, s, err := findServer(ctx, a, resource, server)
		drain := slices.IndexFunc(vs.Settings, func(m api.ManualRule) bool { return m.ID == "drain-"+resource+"-"+server })
		late := a.Wait > 0 && time.Since(began) > time.Duration(a.Wait)
		switch {
		case err != nil:
			return err
		case drain < 0:
			return exit.Errorf(exit.Failure, "the drain of %s was canceled or expired before its connections closed", server)
		case vs.Damage != "":
			return exit.Errorf(exit.Failure, "%s may still get connections: %s", server, vs.Damage)
		case vs.Director == "" || vs.Counted && !s.InRotation && s.Connections == 0:
			all, err := a.API().VirtualServers(ctx, "")
			if err != nil {
				return err
			}
			if s.State == balance.Failed && told > 0 {
				a.Note("note: %s has failed, so its last connections may have been cut: %s", server, s.Reason)
			}
			return endDrainWait(a, vs, s, server, vs.Settings[drain], alsoUsing(all, resource, s)...)
		}
		if first { // the wait may time out or be interrupted
			noteOtherUses(ctx, a, resource, server)
		}
		switch {
		case late && !vs.Counted:
			return exit.Errorf(exit.Timeout, "%s did not count the connections, and %s stays drained: %s", vs.Director, server, vs.Silent)
		case late:
			return exit.Errorf(exit.Timeout, "%s still has %s after %s, and stays drained", server, plain.Count(s.Connections, "connection"), time.Duration(a.Wait))
		case vs.Counted && s.Connections != told:
			told = s.Connections
			a.Note("%s left", plain.Count(told, "connection"))
		}
		if sleep.For(ctx, drainPoll) != nil {
			return exit.Errorf(exit.Failure, "interrupted: %s stays drained", server)
		}
	}
}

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
		a.Note("note: specify a removed server by its address, as in 'crm lb drain %s %s --wait'", resource, vs.Removed[0].Address)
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
			a.Note("%s has no more open connections to %s", resource, address)
			return nil
		case a.Wait > 0 && time.Since(began) > time.Duration(a.Wait):
			return exit.Errorf(exit.Timeout, "%s may still have connections after %s: see 'crm lb %s'", address, time.Duration(a.Wait), resource)
		case vs.Counted && left != told:
			told = left
			a.Note("%s left", plain.Count(left, "connection"))
		}
		if sleep.For(ctx, drainPoll) != nil {
			return exit.Errorf(exit.Failure, "interrupted: %s may still have connections", address)
		}
	}
}
