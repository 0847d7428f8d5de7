package try

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/lab"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

func newLabProbe(app *console.App, name *string) *cobra.Command {
	var limit console.WaitTime
	cmd := &cobra.Command{
		Use:   "probe ADDRESS:PORT | http://ADDRESS[:PORT]/",
		Short: "Probe a service every 10 ms, and report the downtime that a client sees",
		Long: `Probe a service every 10 ms from the client host, and report its downtime. The probe runs
until Ctrl-C, or for the time given with --for. With a plain address it opens a connection;
with http:// it requests a page.`,
		Example: "  crm lab probe 10.77.0.100:80\n  crm lab probe http://10.77.0.100/ --for 30s",
		Args:    console.Takes(1, 1, "an address"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return probeLab(cmd.Context(), app, *name, args[0], time.Duration(limit))
		},
	}
	cmd.Flags().Var(&limit, "for", "how long to probe (default: until Ctrl-C)")
	return cmd
}

func probeLab(ctx context.Context, a *console.App, name, text string, limit time.Duration) error {
	p := &lab.Probe{}
	var err error
	if p.Target, p.HTTP, err = probeTarget(text); err != nil {
		return err
	}
	h, err := labHost(ctx, name, hosts.Client)
	if err != nil {
		return err
	}
	if limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	} else if a.Interactive {
		a.Note("probing %s every 10 ms, until Ctrl-C", p.Target)
	}
	if a.Output == console.Text {
		p.Away = func(g lab.Gap) { _ = a.Print("%s", gapText(g)) } // the report tells of it again
	}
	report, err := p.Run(ctx, h.Init)
	if err != nil {
		return err
	}
	return a.Show(report, func() string { return probeText(report) })
}

func probeTarget(text string) (target netip.AddrPort, http bool, err error) {
	rest, http := strings.CutPrefix(text, "http://")
	rest = strings.TrimSuffix(rest, "/")
	if ip, err := netip.ParseAddr(rest); err == nil && http {
		return netip.AddrPortFrom(ip, 80), true, nil
	}
	target, err = netip.ParseAddrPort(rest)
	if err != nil || !target.IsValid() {
		return target, http, exit.Errorf(exit.Usage, "%q is not an address such as 10.77.0.100:80 or http://10.77.0.100/", text)
	}
	return target, http, nil
}

func gapText(g lab.Gap) string {
	if g.Open {
		return fmt.Sprintf("down since %s\n", g.From.Local().Format("15:04:05.000"))
	}
	return fmt.Sprintf("down for %.2f s at %s\n", float64(g.MS)/1000, g.From.Local().Format("15:04:05.000"))
}

func probeText(r *lab.Report) string {
	text := fmt.Sprintf("%s gave %s in %.0f s, ", r.Target, plain.Count(r.Answers, "answer"), float64(r.MS)/1000)
	switch n := len(r.Gaps); {
	case r.Answers == 0:
		return fmt.Sprintf("%s did not answer once in %.0f s (an HTTP error counts as no answer)\n", r.Target, float64(r.MS)/1000)
	case n == 0 && r.Unanswered > 0:
		return text + fmt.Sprintf("and was never down, but left %s unanswered\n", plain.Count(r.Unanswered, "request"))
	case n == 0:
		return text + "and was never down\n"
	case r.Gaps[n-1].Open:
		return text + "and does not answer now: " + gapText(r.Gaps[n-1])
	default:
		return text + fmt.Sprintf("and was down %s; the longest outage lasted %.2f s\n", times(n), float64(r.Longest)/1000)
	}
}

func times(n int) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}

func newLabForward(app *console.App, name *string) *cobra.Command {
	var listen string
	cmd := &cobra.Command{
		Use:   "forward ADDRESS:PORT",
		Short: "Forward a local port to a service in the lab",
		Long: `Forward a local port to a service in the lab, for example for a browser. Connections
to the --listen address are forwarded to the service through the client host,
until Ctrl-C.`,
		Example: "  crm lab forward 10.77.0.100:80\n  crm lab forward 10.77.0.100:80 --listen 127.0.0.1:8080",
		Args:    console.Takes(1, 1, "an address"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return forwardLab(cmd.Context(), app, *name, args[0], listen)
		},
	}
	cmd.Flags().StringVar(&listen, "listen", "127.0.0.1:0", "local address to listen on; port 0 selects a free port")
	return cmd
}

func forwardLab(ctx context.Context, a *console.App, name, text, listen string) error {
	target, _, err := probeTarget(text)
	if err != nil {
		return err
	}
	h, err := labHost(ctx, name, hosts.Client)
	if err != nil {
		return err
	}
	l, err := net.Listen("tcp", listen)
	if err != nil {
		return exit.Errorf(exit.Unavailable, "--listen %s: %w", listen, err)
	}
	if err := a.Print("%s forwards to %s in lab %s, until Ctrl-C\n", l.Addr(), target, name); err != nil {
		return err
	}
	return lab.Forward(ctx, l, h.Init, target)
}
