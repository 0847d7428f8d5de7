package setup

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/web/dashboard"
	"github.com/holdfast-ha/holdfast/crm/internal/web/signin"
)

// sessionFlags say what a new session is worth.
type sessionFlags struct {
	lasts    time.Duration
	role, as string
}

func (s *sessionFlags) add(cmd *cobra.Command) {
	s.lasts = api.DefaultSession
	cmd.Flags().Var((*console.Duration)(&s.lasts), "for", "how long the session lasts, at most 30d")
	cmd.Flags().StringVar(&s.role, "role", "", "grant at most this role: look, operate or configure")
	cmd.Flags().StringVar(&s.as, "as", "", "the user name to record in the audit log (requires the role \"all\")")
	_ = cmd.RegisterFlagCompletionFunc("role", cobra.FixedCompletions(roles, console.WordsOnly)) // the flag exists
}

var roles = []string{"look", "operate", "configure", "all"}

// wholeSeconds refuses a --for that the API would take for its default.
func wholeSeconds(d time.Duration) (int64, error) {
	if d < time.Second {
		return 0, exit.Errorf(exit.Usage, "--for must be at least a second")
	}
	return int64(d / time.Second), nil
}

func signIn(ctx context.Context, a *console.App, s *sessionFlags, bearer bool) (*api.SignIn, error) {
	seconds, err := wholeSeconds(s.lasts)
	if err != nil {
		return nil, err
	}
	return a.API().SignIn(ctx, api.LinkRequest{For: seconds, Role: api.Role(s.role), As: s.as, Bearer: bearer})
}

// Dashboard is "crm dashboard".
func Dashboard(app *console.App) *cobra.Command {
	var session sessionFlags
	var listen string
	cmd := &cobra.Command{
		Use:   "dashboard",
		Short: "Print a link that signs a browser in to the dashboard",
		Long: `Print a link to the dashboard, which every node serves on the cluster port. Whoever opens the
link within ten minutes has your permissions, or fewer with --role, until the session expires.
This works without quorum. The browser warns until it trusts the CA from 'crm access ca'.

With --listen, this program serves the dashboard on a loopback address until it is stopped. It
uses the control socket or --certificate, and the browser does not need to trust the CA.`,
		Example: "  crm dashboard\n  crm dashboard --role look --as night-shift --for 7d\n  crm --certificate alice.pem dashboard --listen 127.0.0.1:8413",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if listen != "" {
				return serveDashboard(cmd.Context(), app, listen, &session)
			}
			in, err := signIn(cmd.Context(), app, &session, false)
			if err != nil {
				return err
			}
			if err := printLink(app, in); err != nil {
				return err
			}
			if r, err := app.API().Whoami(cmd.Context()); err == nil && session.role == "" && app.Output == console.Text && len(beyondRole(r)) > 0 {
				app.Note("The session also has your permissions on individual objects (see 'crm access whoami'); with --role look it is read-only.")
			}
			return nil
		},
	}
	session.add(cmd)
	cmd.Flags().StringVar(&listen, "listen", "", "serve the dashboard at this loopback ADDRESS:PORT")
	return cmd
}

// printLink puts the link alone on the output, unbroken, so that it can be copied or piped.
func printLink(a *console.App, in *api.SignIn) error {
	if a.Output == console.JSON {
		return a.PrintJSON(in)
	}
	if len(in.Links) == 0 {
		return exit.Errorf(exit.Unavailable, "no node has an address that a browser can use: set remote-names in the cluster block, or use --listen")
	}
	if err := a.PrintAsIs("%s\n", in.Links[0]); err != nil {
		return err
	}
	a.Note("\nOpen the link by %s. It signs in %s with the role %s, until %s.", in.OpenUntil.Local().Format("15:04"), in.Name, in.Role, in.Expires.Local().Format("2006-01-02 15:04 MST"))
	const shown = 6
	var others []string
	for _, link := range in.Links[1:min(len(in.Links), 1+shown)] {
		host, _, _ := strings.Cut(strings.TrimPrefix(link, "https://"), "/")
		others = append(others, host)
	}
	if more := len(in.Links) - 1 - shown; more > 0 {
		others = append(others, fmt.Sprintf("and %d more (-o json)", more))
	}
	if len(others) > 0 {
		a.Note("The link also works with these addresses: %s", strings.Join(others, ", "))
	}
	return nil
}

func serveDashboard(ctx context.Context, a *console.App, address string, s *sessionFlags) error {
	at, err := netip.ParseAddrPort(strings.Replace(address, "localhost:", "127.0.0.1:", 1))
	switch {
	case err != nil || !at.Addr().IsLoopback():
		return exit.Errorf(exit.Usage, "--listen takes a loopback address such as 127.0.0.1:8413, since it serves without TLS; for other machines, use the link of 'crm dashboard'")
	case s.role != "" || s.as != "":
		return exit.Errorf(exit.Usage, "--listen serves the dashboard with your own name and permissions: omit --role and --as")
	}
	if _, err := wholeSeconds(s.lasts); err != nil {
		return err
	}
	who, err := a.API().Whoami(ctx)
	if err != nil {
		return err
	}
	if !who.Has(api.RoleLook) {
		return exit.Errorf(exit.NoPermission, "%s has no role in this cluster, so the dashboard would show nothing", who.Name)
	}
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", at.String())
	if err != nil {
		return exit.Errorf(exit.Unavailable, "%w", err)
	}
	defer l.Close()
	client := a.ClientWith(console.PageSilence)
	defer client.Close()
	server := signin.NewLoopback(l, client.Transport(), s.lasts, dashboard.SignInProblem)
	link, openUntil, expires := server.SignIn()
	if err := printLink(a, &api.SignIn{Name: who.Name, Role: who.Role, Links: []string{link}, OpenUntil: openUntil, Expires: expires}); err != nil {
		return err
	}
	a.Note("The dashboard is served until the session expires, you sign out, or you press Ctrl-C.")
	return server.Run(ctx)
}

// newAccessToken is "crm access token".
func newAccessToken(app *console.App) *cobra.Command {
	var session sessionFlags
	cmd := &cobra.Command{
		Use:   "token",
		Short: "Print a bearer token for the API",
		Long: `Print a session token, for tools that cannot present a client certificate. They send it as
"Authorization: Bearer TOKEN" to any node. The token has your permissions, or fewer with --role.
It becomes invalid when this node is removed or gets new keys, or after 'crm access sign-out'.`,
		Example: "  crm access token --role look --as grafana --for 30d",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			in, err := signIn(cmd.Context(), app, &session, true)
			switch {
			case err != nil:
				return err
			case app.Output == console.JSON:
				return app.PrintJSON(in)
			}
			return app.PrintAsIs("%s\n", in.Token)
		},
	}
	session.add(cmd)
	return cmd
}

// newAccessSignOut is "crm access sign-out".
func newAccessSignOut(app *console.App) *cobra.Command {
	var req api.SignOutRequest
	cmd := &cobra.Command{
		Use:   "sign-out [NAME]",
		Short: "Revoke sessions, sign-in links and tokens",
		Long: `Revoke your sessions, sign-in links and bearer tokens, or those of NAME: a local user, the name
of a certificate, or a name given with --as. Open dashboards stop working immediately.
Certificates stay valid; use 'crm access revoke' for them.`,
		Example:           "  crm access sign-out\n  crm access sign-out night-shift\n  crm access sign-out --all",
		Args:              console.Takes(0, 1, "at most one name"),
		ValidArgsFunction: console.CompleteOne(app.Offer(certificateNames)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				req.Name = args[0]
			}
			return app.ShowChange(app.API().SignOut(cmd.Context(), req))
		},
	}
	cmd.Flags().BoolVar(&req.Everybody, "all", false, "sign out all users")
	return cmd
}
