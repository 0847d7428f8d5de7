package setup

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/access/rights"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/node/nodelog"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// Access is "crm access".
func Access(app *console.App) *cobra.Command {
	cmd := console.Noun("access", "Show permissions and the audit log; issue credentials", newAccessWhoami(app), newAccessList(app), newAccessAudit(app))
	cmd.AddCommand(credentialCommands(app)...)
	cmd.Long = `Show permissions and the audit log. The roles are look, operate, configure
and all; each includes those before it. The configuration assigns them to local
users and groups:

  options { enable-acl = true }
  acl_group "oncall" { roles = [operate] }
  acl_role "shop-team" { operate = [shop] }
  acl_user "alice" { roles = [shop-team] }

A user with the role configure can run any program as root on the nodes.`
	cmd.Example = "  crm access whoami\n  crm configure acl_group oncall operate\n  crm access audit --refused"
	return cmd
}

// roleTexts say what each built-in role is for.
var roleTexts = map[api.Role]string{
	"":                "nothing",
	api.RoleLook:      "view status, history and explanations, and preview plans",
	api.RoleOperate:   "view the cluster; start, stop, move and clean up resources; use standby and maintenance",
	api.RoleConfigure: "operate the cluster; read and change the configuration, except for access control",
	api.RoleAll:       "do everything",
}

func newAccessWhoami(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "whoami",
		Short:   "Show your identity and permissions in the cluster",
		Example: "  crm access whoami\n  crm access whoami -o json",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			r, err := app.API().Whoami(cmd.Context())
			if err != nil {
				return err
			}
			return app.Show(r, func() string { return plain.Text(whoamiText(r)) })
		},
	}
}

func whoamiText(r *api.Rights) string {
	text := "You are " + r.Name
	if len(r.Groups) > 0 {
		text += " (groups: " + strings.Join(r.Groups, ", ") + ")"
	}
	if r.Site {
		return text + ", with the role site.\nYou may exchange reports and request a switchover as the other site.\n"
	}
	if r.Role == "" {
		return text + ", with no role.\nRoot, or anybody with the role all, can grant one: see 'crm access --help'.\n"
	}
	text += fmt.Sprintf(", with the role %s.\nYou may %s.\n", r.Role, roleTexts[r.Role])
	for _, more := range beyondRole(r) {
		text += "Also: " + more + "\n"
	}
	return text
}

// beyondRole lists the rights on single objects, one phrase for each set of objects.
func beyondRole(r *api.Rights) []string {
	var out []string
	if len(r.Resources) > 0 {
		out = append(out, "operate "+strings.Join(r.Resources, ", "))
	}
	verbs := map[[2]string][]string{}
	var order [][2]string
	for _, command := range mapkeys.Sorted(r.Verbs) {
		noun, verb, _ := strings.Cut(command, " ")
		key := [2]string{noun, " " + strings.Join(r.Verbs[command], ", ")}
		if slices.Contains(r.Verbs[command], rights.Every) {
			key[1] = ""
		}
		if verbs[key] == nil {
			order = append(order, key)
		}
		verbs[key] = append(verbs[key], verb)
	}
	for _, key := range order {
		out = append(out, key[0]+" "+strings.Join(verbs[key], "|")+key[1])
	}
	return out
}

func newAccessList(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List users, groups, roles and valid certificates, with their permissions",
		Example: "  crm access list",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			list, err := app.API().Access(cmd.Context())
			if err != nil {
				return err
			}
			return app.Show(list, func() string { return accessText(list) })
		},
	}
}

func accessText(list *api.AccessList) string {
	rows := [][]string{{"KIND", "NAME", "ROLES", "MAY"}, {"user", "root", "", string(api.RoleAll)}}
	for _, h := range list.Holders {
		may := beyondRole(&h.Rights)
		if h.Role != "" {
			may = slices.Insert(may, 0, string(h.Role))
		} else if h.Site {
			may = append(may, "act as the other site")
		} else if h.Kind == "certificate" && len(h.Roles) == 0 {
			may = append(may, "access its assigned keys in the store")
		}
		rows = append(rows, []string{h.Kind, plain.OneLine(h.Name), plain.OneLine(strings.Join(h.Roles, ", ")), cmp.Or(strings.Join(may, "; "), "nothing")})
	}
	if list.Enforced {
		return console.Table(rows)
	}
	return console.Table(rows) + "\nThe acl blocks are not in effect: " + list.Note + ".\n"
}

// try is one line of the audit.
type try struct {
	At      time.Time `json:"at"`
	Who     string    `json:"who"`
	What    string    `json:"what"`
	Refused bool      `json:"refused"`
	Why     string    `json:"why,omitempty"`
	Count   int       `json:"count"`
	Node    string    `json:"node,omitempty"` // that refused
}

func newAccessAudit(app *console.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "audit",
		Short:   "Show the audit log of changes and refused requests on all nodes",
		Example: "  crm access audit\n  crm access audit --refused --since 7d",
		Args:    console.NoArguments,
	}
	period := console.PeriodFlags(cmd, "24h")
	refused := cmd.Flags().Bool("refused", false, "show only refused requests")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		p, err := period()
		if err != nil {
			return err
		}
		tries, err := auditTries(cmd.Context(), app, p, !*refused)
		if err != nil {
			return err
		}
		return app.ShowAsIs(tries, func() string { return triesText(tries) })
	}
	return cmd
}

// auditTries are the refusals of a period, and perhaps its changes, the oldest first.
func auditTries(ctx context.Context, a *console.App, p nodelog.Period, changes bool) ([]try, error) {
	all, err := a.API().AllRefusals(ctx)
	if err != nil {
		return nil, err
	}
	for _, node := range mapkeys.Sorted(all.Missing) {
		fmt.Fprintf(a.Err, "warning: the list of requests refused by %s is missing: %s\n", node, all.Missing[node])
	}
	out := []try{}
	if changes {
		all.Refusals = append(all.Refusals, all.Sessions...)
	}
	for _, r := range all.Refusals {
		if p.Has(r.At) || p.Has(r.Last) {
			out = append(out, try{At: r.At, Who: r.Who, What: r.What, Refused: !r.Granted, Why: r.Why, Count: r.Count, Node: r.Node})
		}
	}
	if changes {
		events, err := a.API().History(ctx, api.HistoryQuery{Since: p.Since})
		if err != nil {
			return nil, err
		}
		for _, e := range events {
			if e.Kind == history.Change && p.Has(e.At) {
				out = append(out, try{At: e.At, Who: e.By, What: e.What, Why: e.Why, Count: 1})
			}
		}
	}
	slices.SortStableFunc(out, func(x, y try) int { return x.At.Compare(y.At) })
	return out, nil
}

func triesText(tries []try) string {
	if len(tries) == 0 {
		return "no entries in this period\n"
	}
	rows := [][]string{{"AT", "WHO", "RESULT", "WHAT"}}
	for _, t := range tries {
		result, what := "done", strings.TrimSuffix(t.What+"; "+t.Why, "; ")
		if t.Refused {
			result, what = "refused", t.What+": "+t.Why
		}
		if t.Count > 1 {
			result += fmt.Sprintf(" %d times", t.Count)
		}
		rows = append(rows, []string{console.Stamp(t.At), plain.OneLine(t.Who), result, plain.OneLine(what)})
	}
	return console.Table(rows)
}
