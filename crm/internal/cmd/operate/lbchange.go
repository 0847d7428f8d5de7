package operate

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// drainPoll is how often a drain that is waited for counts the connections.
const drainPoll = 500 * time.Millisecond

// confirmLimit is how long a director that does not confirm a change is asked again.
const confirmLimit = 2 * time.Second

func newLBDrain(app *console.App) *cobra.Command {
	var length time.Duration
	cmd := &cobra.Command{
		Use:   "drain VIRTUAL-SERVER SERVER",
		Short: "Give a server no new connections, and let it finish the others",
		Long: `Give a server no new connections. Those that it has go on. The drain lasts until
'crm lb ready', or for the time of --for; no apply, restart or change of director ends it.
With --wait the command returns when the last connection has ended. If the director
cannot know all connections, as with return = "route" for five days after a change of
director, the command says so and exits with 1; -y accepts its count.
A server that was removed and still has connections goes by its address.`,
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
	cmd.Flags().Var((*console.Duration)(&length), "for", "end the drain after this time")
	return cmd
}

func newLBReady(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:               "ready VIRTUAL-SERVER SERVER",
		Aliases:           []string{"undrain"},
		Short:             "End the drain of a server",
		Long:              "End the drain of a server. With --wait the command returns when the server has passed its checks.",
		Example:           "  crm lb ready web_lb app2\n  crm lb ready web_lb app2 --wait=1min",
		Args:              console.Takes(2, 2, "a virtual server and one of its servers"),
		ValidArgsFunction: app.Offer(serverNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			server := serverName(cmd.Context(), app, args[0], args[1])
			if cmd.Flags().Changed("wait") {
				return awaitGood(cmd.Context(), app, args[0], server)
			}
			return setServer(cmd.Context(), app, args[0], server, "ready", api.ServerRequest{})
		},
	}
}

// negativeNumber ends the error about an argument such as -1, which is taken for a flag.
var negativeNumber = regexp.MustCompile(` in -\d+$`)

func newLBWeight(app *console.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:               "weight VIRTUAL-SERVER SERVER WEIGHT|default",
		Short:             "Change a server's share of new connections",
		Long:              "Override the configured weight of a server, until it is set to 'default'. Open connections go on.",
		Example:           "  crm lb weight web_lb app1 3\n  crm lb weight web_lb app1 default",
		Args:              console.Takes(3, 3, "a virtual server, one of its servers and a weight"),
		ValidArgsFunction: app.Offer(serverNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			var req api.ServerRequest
			if args[2] != "default" {
				weight, err := strconv.Atoi(args[2])
				if err != nil {
					return exit.Errorf(exit.Usage, "the weight %q is neither a whole number nor 'default'", args[2])
				}
				req.Weight = &weight
			}
			return setServer(cmd.Context(), app, args[0], serverName(cmd.Context(), app, args[0], args[1]), "weight", req)
		},
	}
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		if negativeNumber.MatchString(err.Error()) {
			return exit.Errorf(exit.Usage, "a weight is a number from 0 to %d, or 'default'", balance.MaxWeight)
		}
		return cmd.Root().FlagErrorFunc()(cmd, err)
	})
	return cmd
}

// serverName lets an address stand for the name of a server. Any other word is left for the daemon to judge.
func serverName(ctx context.Context, a *console.App, resource, word string) string {
	if !strings.ContainsAny(word, ".:") {
		return word
	}
	all, err := a.API().VirtualServers(ctx, resource)
	if err != nil || len(all) != 1 {
		return word
	}
	return nameAt(all[0].Servers, word)
}

// nameAt is the name of the only server at IP or IP:PORT. A name goes before an address.
func nameAt(servers []balance.ServerStatus, word string) string {
	var names []string
	address, _ := netip.ParseAddr(strings.Trim(word, "[]")) // IPv6 has several spellings
	endpoint, _ := netip.ParseAddrPort(word)
	for _, s := range servers {
		if s.Name == word {
			return word
		} else if address.IsValid() && address == s.Address || endpoint.String() == s.Endpoint() {
			names = append(names, s.Name)
		}
	}
	if len(names) != 1 {
		return word
	}
	return names[0]
}

// setServer changes a setting, and returns when the director goes by it: whoever drains a server
// may switch it off next.
func setServer(ctx context.Context, a *console.App, resource, server, verb string, req api.ServerRequest) error {
	req.Force = a.Force
	c, err := a.API().SetServer(ctx, resource, server, verb, req)
	if err != nil {
		return err
	}
	vs, s, err := confirmation(ctx, a, resource, server)
	why := notInForce(vs)
	if err != nil {
		why = "its director could not be asked"
	}
	if why != "" {
		c.Text, c.Held = "the change of server "+server+" of "+resource+" is recorded, but not in force", append(c.Held, why)
	}
	if err := a.ShowChange(c, nil); err != nil {
		return err
	}
	submit.TellNotes(a, c)
	switch {
	case err != nil:
		return err
	case why != "" && verb == "ready":
		return exit.Errorf(exit.Failure, "%s may still be drained: %s; repeat the command when 'crm lb %s' no longer says so", server, why, resource)
	case why != "":
		return exit.Errorf(exit.Failure, "%s may get connections as before: %s; repeat the command when 'crm lb %s' no longer says so", server, why, resource)
	case verb == "drain" && undrainedGood(vs) < vs.Quorum:
		a.Note("note: do NOT STOP the drained servers: %s would fall below its quorum of %d, and fail; lower that first", resource, vs.Quorum)
	case req.Weight != nil && *req.Weight == 0 && s.State == balance.Good && s.Connections > 0:
		a.Note("note: it still has %s; before you stop it: 'crm lb drain %s %s --wait'", plain.Count(s.Connections, "connection"), resource, server)
	case verb == "ready" && s.State == balance.Failed:
		a.Note("note: it gets no connections while it fails its checks: %s", s.Reason)
	case verb == "ready" && s.Name == "" && vs.Clone != "":
		a.Note("note: it gets no connections while %s does not run there", vs.Clone)
	case verb == "ready" && s.Answer != "":
		a.Note("note: its last check did not pass: %s", s.Answer)
	case verb == "ready" && s.Name != "" && s.Weight == 0:
		a.Note("note: it gets no connections while its weight is 0: see 'crm lb weight'")
	}
	return nil
}

func undrainedGood(vs api.VirtualServer) int {
	return len(slices.DeleteFunc(slices.Clone(vs.Servers), func(s balance.ServerStatus) bool { return s.State != balance.Good }))
}

// notInForce says why the director's kernel may not go by the settings, or is "".
func notInForce(vs api.VirtualServer) string {
	if vs.Silent != "" {
		return "the director " + vs.Director + " does not confirm it (" + vs.Silent + ")"
	}
	return vs.Damage
}

// confirmation is like server, but gives a director that is moving or restarting a moment to answer.
func confirmation(ctx context.Context, a *console.App, resource, name string) (api.VirtualServer, balance.ServerStatus, error) {
	for began := time.Now(); ; {
		vs, s, err := findServer(ctx, a, resource, name)
		if err != nil || notInForce(vs) == "" || time.Since(began) >= confirmLimit {
			return vs, s, err
		}
		if !console.Sleep(ctx, drainPoll) {
			return vs, s, nil
		}
	}
}

// findServer asks the director about one server. It is the zero value if the server is none now.
func findServer(ctx context.Context, a *console.App, resource, name string) (vs api.VirtualServer, s balance.ServerStatus, err error) {
	all, err := a.API().VirtualServers(ctx, resource)
	if err != nil {
		return vs, s, err
	}
	if i := slices.IndexFunc(all[0].Servers, func(s balance.ServerStatus) bool { return s.Name == name }); i >= 0 {
		s = all[0].Servers[i]
	}
	return all[0], s, nil
}

// drainEnd says how a drained server gets connections again.
func drainEnd(drain api.ManualRule) string {
	if drain.Expires.IsZero() {
		return "returns with '" + drain.Undo + "'"
	}
	return "returns by itself at " + console.Stamp(drain.Expires)
}

// drainDoubt says why a server may have connections although none is counted, or is "".
func drainDoubt(vs api.VirtualServer, s balance.ServerStatus) string {
	switch {
	case vs.Director == "" && vs.Adopts:
		return vs.Resource + " runs nowhere now, and its connections go on when it starts again"
	case s.Name == "" && vs.Clone == "" && len(vs.Removed) > 0:
		return "it is no server any more, and 'crm lb " + vs.Resource + "' shows connections to removed ones"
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

const otherUses = "Other virtual servers still use its address. Before you work on that machine: %s"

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
		a.Note("no connection of %s is left, and %s %s", vs.Resource, server, drainEnd(drain))
		a.Note(otherUses, strings.Join(others, ", "))
		return nil
	}
	if doubt == "" {
		a.Note("no connection is left: %s can be worked on, and %s", server, drainEnd(drain))
		if vs.Clone != "" && server == vs.Director {
			a.Note("%s is still the director: before a reboot, run 'crm node standby %[1]s'", server)
		}
		if vs.Clone != "" {
			a.Note("Stop %s there with 'crm resource ban %[1]s %s', and start it with 'crm resource clear %[1]s %[2]s': stopped by hand, it counts as failed", vs.Clone, server)
		}
		return nil
	}
	a.Note("no connection to %s is counted, but %s", server, doubt)
	a.Note("To be sure, run 'ss -tn state established' on the server. It stays drained, and %s", drainEnd(drain))
	if len(others) > 0 {
		a.Note(otherUses, strings.Join(others, ", "))
	}
	if a.Yes {
		return nil
	}
	return exit.Refuse(exit.Failure, console.DrainUncertain, "%s may still have connections; -y accepts the count", server)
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
			return exit.Errorf(exit.Failure, "the drain of %s has ended before its connections did", server)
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
		if !console.Sleep(ctx, drainPoll) {
			return exit.Errorf(exit.Failure, "interrupted: %s stays drained", server)
		}
	}
}

// awaitGood ends a drain as soon as that is not refused, and waits until the server has passed its checks.
func awaitGood(ctx context.Context, a *console.App, resource, server string) error {
	drained := true
	for began, told := time.Now(), false; ; told = true {
		if drained {
			err := setServer(ctx, a, resource, server, "ready", api.ServerRequest{})
			refusal, ok := errors.AsType[*api.Error](err)
			if drained = ok && refusal.Kind == api.Unsafe; err != nil && !drained {
				return err
			}
		}
		vs, s, err := findServer(ctx, a, resource, server)
		switch {
		case err != nil:
			return err
		case s.State == balance.Good && !failsNow(ctx, a, vs, server):
			a.Note("%s is good", server)
			return nil
		case vs.Director == "":
			return exit.Errorf(exit.Failure, "%s runs nowhere, so nobody checks %s", resource, server)
		case a.Wait > 0 && time.Since(began) > time.Duration(a.Wait):
			return exit.Errorf(exit.Timeout, "%s is not good after %s: see 'crm lb %s'", server, time.Duration(a.Wait), resource)
		case !told:
			a.Note("waiting until %s has passed its checks", server)
		}
		if !console.Sleep(ctx, drainPoll) {
			return exit.Errorf(exit.Failure, "interrupted: %s is not good yet", server)
		}
	}
}

// failsNow runs the checks once, also those of a clone itself, since a verdict lags behind its server. Checks
// that cannot be run do not count.
func failsNow(ctx context.Context, a *console.App, vs api.VirtualServer, server string) bool {
	results, _ := a.API().RunChecks(ctx, vs.Resource)
	if vs.Clone != "" {
		own, _ := a.API().RunChecks(ctx, vs.Clone)
		results = append(results, own...)
	}
	return slices.ContainsFunc(results, func(r api.CheckResult) bool { return r.Result == api.CheckFailed && cmp.Or(r.Server, r.Node) == server })
}
