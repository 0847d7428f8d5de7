package lbcmd

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// drainPoll is how often a drain that is waited for counts the connections.
const drainPoll = 500 * time.Millisecond

// confirmLimit is how long a director that does not confirm a change is asked again.
const confirmLimit = 2 * time.Second

func newLBReady(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:               "ready VIRTUAL-SERVER SERVER",
		Aliases:           []string{"undrain"},
		Short:             "Return a drained server to service",
		Long:              "Return a drained server to service. With --wait the command returns when the server has passed its checks.",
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
var negativeNumber = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(` in -\d+$`) })

func newLBWeight(app *console.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:               "weight VIRTUAL-SERVER SERVER WEIGHT|default",
		Short:             "Change a server's share of new connections",
		Long:              "Override the configured weight of a server, until it is set to 'default'. Open connections are not affected.",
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
		if negativeNumber().MatchString(err.Error()) {
			return exit.Errorf(exit.Usage, "the weight must be a number from 0 to %d, or 'default'", balance.MaxWeight)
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
		why = "the load balancer node could not be queried"
	}
	if why != "" {
		c.Text, c.Held = "the change of server "+server+" of "+resource+" is recorded, but not in effect", append(c.Held, why)
	}
	if err := a.ShowChange(c, nil); err != nil {
		return err
	}
	submit.TellNotes(a, c)
	switch {
	case err != nil:
		return err
	case why != "" && verb == "ready":
		return exit.Errorf(exit.Failure, "%s may still be drained: %s; repeat the command when 'crm lb %s' no longer reports this problem", server, why, resource)
	case why != "":
		return exit.Errorf(exit.Failure, "%s may get connections as before: %s; repeat the command when 'crm lb %s' no longer reports this problem", server, why, resource)
	case verb == "drain" && undrainedGood(vs) < vs.Quorum:
		a.Note("note: do NOT STOP the drained servers: %s would fall below its quorum of %d, and fail; lower the quorum first", resource, vs.Quorum)
	case req.Weight != nil && *req.Weight == 0 && s.State == balance.Good && s.Connections > 0:
		a.Note("note: the server still has %s; before you stop the server, run 'crm lb drain %s %s --wait'", plain.Count(s.Connections, "connection"), resource, server)
	case verb == "ready" && s.State == balance.Failed:
		a.Note("note: the server gets no connections while it fails its checks: %s", s.Reason)
	case verb == "ready" && s.Name == "" && vs.Clone != "":
		a.Note("note: the server gets no connections while %s is not running on it", vs.Clone)
	case verb == "ready" && s.Answer != "":
		a.Note("note: the last check of the server did not pass: %s", s.Answer)
	case verb == "ready" && s.Name != "" && s.Weight == 0:
		a.Note("note: the server gets no connections while its weight is 0: see 'crm lb weight'")
	}
	return nil
}

func undrainedGood(vs api.VirtualServer) int {
	return len(slices.DeleteFunc(slices.Clone(vs.Servers), func(s balance.ServerStatus) bool { return s.State != balance.Good }))
}

// notInForce says why the director's kernel may not go by the settings, or is "".
func notInForce(vs api.VirtualServer) string {
	if vs.Silent != "" {
		return "the director " + vs.Director + " has not confirmed the change (" + vs.Silent + ")"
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
		if sleep.For(ctx, drainPoll) != nil {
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
			a.Note("%s is healthy", server)
			return nil
		case vs.Director == "":
			return exit.Errorf(exit.Failure, "%s is not running, so %s is not being checked", resource, server)
		case a.Wait > 0 && time.Since(began) > time.Duration(a.Wait):
			return exit.Errorf(exit.Timeout, "%s is not healthy after %s: see 'crm lb %s'", server, time.Duration(a.Wait), resource)
		case !told:
			a.Note("waiting until %s has passed its checks", server)
		}
		if sleep.For(ctx, drainPoll) != nil {
			return exit.Errorf(exit.Failure, "interrupted: %s is not healthy yet", server)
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
