package lbcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/replaced"
	"github.com/holdfast-ha/holdfast/crm/shell"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// LB is "crm lb". Without a verb it shows the status.
func LB(app *console.App) *cobra.Command {
	cmd := console.Noun("lb", "Show and manage the servers behind a load balancer", newLBStatus(app), newLBDrain(app), newLBReady(app), newLBWeight(app))
	cmd.Args, cmd.ValidArgsFunction = verbOrVirtualServer, console.CompleteOne(app.Offer(serverNames))
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		err := showVirtualServers(cmd.Context(), app, cmp.Or(args...))
		if err != nil && len(args) == 1 && (shell.Nearest(cmd, args[0]) != "" || replaced.By(cmd.CommandPath(), args[0]) != "") {
			return console.NoArguments(cmd, args)
		}
		return err
	}
	return cmd
}

// verbOrVirtualServer lets one word through as the name of a virtual server. Of several, the first is a wrong verb.
func verbOrVirtualServer(cmd *cobra.Command, args []string) error {
	if len(args) > 1 {
		return console.NoArguments(cmd, args)
	}
	return nil
}

func newLBStatus(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:               "status [VIRTUAL-SERVER]",
		Short:             "Show the servers with their state, weight and connections",
		Example:           "  crm lb status\n  crm lb status web_lb -o json",
		Args:              console.Takes(0, 1, "a virtual server"),
		ValidArgsFunction: console.CompleteOne(app.Offer(serverNames)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return showVirtualServers(cmd.Context(), app, cmp.Or(args...))
		},
	}
}

func showVirtualServers(ctx context.Context, a *console.App, name string) error {
	all, err := a.API().VirtualServers(ctx, name)
	if err != nil {
		return err
	}
	return a.ShowAsIs(all, func() string {
		texts := lists.Map(all, func(vs api.VirtualServer) string { return virtualServerText(vs, time.Now()) })
		return cmp.Or(strings.Join(texts, "\n"), "no virtual server is configured\n")
	})
}

func virtualServerText(vs api.VirtualServer, now time.Time) string {
	where, summary := "on "+vs.Director, serversSummary(vs.Status)
	if vs.Director == "" {
		where, summary = "stopped", "no connections are forwarded"
	} else if vs.Silent != "" {
		where = "last known on " + vs.Director + " (unconfirmed)"
	}
	text := fmt.Sprintf("%s  %s %s  %s  %s  %s", vs.Resource, vs.Address, strings.Join(vs.Listen, " "), vs.Method, where, summary)
	rows := [][]string{{"", "SERVER", "ADDRESS", "WEIGHT", "STATE", "CONNECTIONS", ""}}
	for _, s := range vs.Servers {
		if vs.Director == "" && s.State == balance.Good {
			s.State = balance.Unchecked
		}
		rows = append(rows, []string{"", s.Name, s.Endpoint(), strconv.Itoa(s.Weight), string(s.State), connectionsText(vs, s), serverRemark(s, now)})
	}
	if s := vs.Sorry; s != nil {
		rows = append(rows, []string{"", "(sorry)", s.Endpoint(), "", map[bool]string{true: "in use", false: "spare"}[s.InRotation], connectionsText(vs, *s)})
	}
	for _, r := range vs.Removed {
		rows = append(rows, []string{"", "(removed)", r.Address, "", "", strconv.Itoa(r.Connections)})
	}
	text += "\n" + console.Table(rows)
	if vs.Takeover != nil {
		text += "  " + uncounted(vs) + "; 'ss -tn' on a server shows all its connections\n"
	}
	if vs.Displaced > 0 {
		text += "  moving the virtual server would reset " + plain.Count(vs.Displaced, "connection") + " opened before the servers or the return path changed\n"
	}
	for _, set := range vs.Settings {
		text += "  " + serverSettingText(vs, set, now) + "\n"
	}
	if vs.Fallback != "" && vs.Director != "" {
		text += "  no server is available: new connections " + vs.Fallback.Effect() + "\n"
	}
	if vs.Outdated {
		text += "  a configuration change has not taken effect yet; during maintenance, changes are deferred\n"
	}
	if vs.Deleted {
		text += "  the virtual server was removed from the configuration but has not stopped yet; during maintenance, it keeps running\n"
	}
	if vs.Checks == 0 {
		text += "  there is no check: servers are considered healthy whether or not they respond\n"
	}
	if vs.Damage != "" {
		text += "  " + vs.Damage + ", and is not being repaired\n"
	}
	for _, fault := range vs.Faults {
		text += "  " + fault + "\n"
	}
	if vs.Silent != "" {
		text += "  " + vs.Director + " did not count the connections: " + vs.Silent + "\n"
		text += "  the load balancer's kernel may still use the old settings: the states, drains and weights above may not be in effect\n"
	}
	return text
}

// uncounted says which connections a director that has taken over cannot know.
func uncounted(vs api.VirtualServer) string {
	return fmt.Sprintf("until %s the connection count may omit connections that have been idle since balancing started on %s at %s",
		console.Stamp(time.UnixMilli(vs.Takeover.Until)), vs.Director, console.Stamp(time.UnixMilli(vs.Takeover.At)))
}

// serverSettingText describes a drain or weight, which outlives the name that it was set for.
func serverSettingText(vs api.VirtualServer, set api.ManualRule, now time.Time) string {
	text := fmt.Sprintf("%s, by %s %s ago", set.Text, set.Author, console.Ago(now.Sub(set.At)))
	if !set.Expires.IsZero() {
		text += ", until " + console.Stamp(set.Expires)
	}
	_, name, _ := strings.Cut(set.ID, "-"+vs.Resource+"-")
	if !vs.Outdated && !slices.ContainsFunc(vs.Servers, func(s balance.ServerStatus) bool { return s.Name == name }) {
		if vs.Clone != "" {
			return text + "; " + vs.Clone + " is not running on that server"
		}
		text += "; no server has that name now, and '" + set.Undo + "' clears the setting"
	}
	return text
}

// serversSummary counts the good servers, unless the kernel's table may send them nothing.
func serversSummary(st balance.Status) string {
	if st.Damage != "" {
		return "not balancing as configured"
	}
	text := fmt.Sprintf("%d of %s good", st.Good, plain.Count(len(st.Servers), "server"))
	if st.Quorum > 0 {
		text += fmt.Sprintf(" (needs %d)", st.Quorum)
	}
	if silent := slices.DeleteFunc(slices.Clone(st.Servers), func(s balance.ServerStatus) bool { return !s.Silent }); len(silent) > 0 {
		text += fmt.Sprintf(", but clients get no answer from %d of the servers", len(silent))
	}
	return text
}

func connectionsText(vs api.VirtualServer, s balance.ServerStatus) string {
	if !vs.Counted {
		return "-"
	}
	return strconv.Itoa(s.Connections)
}

func serverRemark(s balance.ServerStatus, now time.Time) string {
	if s.State == balance.Failed && !strings.HasPrefix(s.Reason, s.Answer) {
		s.Reason = s.Answer + "; initially " + s.Reason
	}
	switch {
	case s.State == balance.Failed && s.Since != 0:
		return "for " + console.Ago(now.Sub(time.UnixMilli(s.Since))) + ": " + s.Reason
	case s.State == balance.Failed:
		return s.Reason
	case s.Silent:
		return "clients get no answer from this server"
	case s.Answer != "":
		return "last answer: " + s.Answer
	}
	return ""
}

// serverNames are the virtual servers, and after one of them its servers.
func serverNames(ctx context.Context, a *console.App, args []string) (names []string) {
	st, err := a.API().Status(ctx)
	if err != nil {
		return nil
	}
	for _, vs := range st.VirtualServers {
		if len(args) == 0 {
			names = append(names, vs.Resource)
		} else if slices.Equal(args, []string{vs.Resource}) {
			for _, s := range vs.Servers {
				names = append(names, s.Name)
			}
		}
	}
	return names
}
