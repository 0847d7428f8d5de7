package setup

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

func newClusterRecover(app *console.App) *cobra.Command {
	var off []string
	var minority bool
	cmd := &cobra.Command{
		Use:   "recover --from-minority",
		Short: "Continue with this node alone after a permanent loss of quorum",
		Long: `Continue with this node alone after a permanent loss of quorum. Without quorum, the last
acknowledged change cannot be determined: this node continues with its own log, and changes
that only the other nodes have are lost. Choose the node with the longest log; the last
known state of the others is shown first.

Personally verify that all other nodes are powered off, then type their names or pass them
with --off. A machine that is on and runs the same services destroys their data. Healthy
nodes can be switched on again afterwards: they start with an empty log, and are brought up
to date. Nodes that cannot reach this node must stay off, because together they may still
be a majority of the old cluster.`,
		Example: "  crm cluster recover --from-minority\n  crm cluster recover --from-minority --off n2,n3 -y",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !minority {
				return exit.Errorf(exit.Usage, "recovery discards changes that only the lost nodes have: confirm with --from-minority")
			}
			r, err := app.API().Recover(cmd.Context(), api.RecoverRequest{}, true)
			if err != nil {
				return err
			}
			app.Note("%s", recoveryText(r, time.Now()))
			if off, err = whoIsOff(app, off, r); err != nil {
				return err
			}
			if r, err = app.API().Recover(cmd.Context(), api.RecoverRequest{Off: off}, false); err != nil {
				return err
			}
			return app.Show(r, func() string {
				return fmt.Sprintf("Node %s now runs the cluster alone. Power on the other nodes only if they can reach this node; remove lost nodes with 'crm cluster remove'.\n", r.Node)
			})
		},
	}
	cmd.Flags().BoolVar(&minority, "from-minority", false, "accept the loss of changes that only the other nodes have")
	cmd.Flags().StringSliceVar(&off, "off", nil, "list all other nodes to confirm, without a prompt, that they are powered off")
	_ = cmd.RegisterFlagCompletionFunc("off", app.CompleteNodes) // fails only for a flag that is not there
	return cmd
}

// whoIsOff asks for the names of all that must be off, unless they were given.
func whoIsOff(a *console.App, off []string, r *api.Recovery) ([]string, error) {
	names := r.Names()
	if len(off) == 0 && len(names) > 0 {
		if !a.Interactive {
			return nil, exit.Refuse(exit.Usage, clicodes.MinorityRecovery, "recovery needs the names of all other nodes, which must be off: --off %s", strings.Join(names, ","))
		}
		answer, err := a.Question(clicodes.MinorityRecovery, "Which nodes have you personally verified to be powered off? Type their names: ")
		if err != nil {
			return nil, err
		}
		off = strings.FieldsFunc(answer, func(r rune) bool { return r == ' ' || r == ',' || r == '\n' })
	} else if err := a.Confirm(clicodes.MinorityRecovery, fmt.Sprintf("Node %s will run the cluster alone. Continue?", r.Node)); err != nil {
		return nil, err
	}
	for _, name := range off {
		if !slices.Contains(names, name) {
			return nil, exit.Errorf(exit.NoSuchObject, "%s is not one of the other members, which are %s", name, strings.Join(names, ", "))
		}
	}
	return off, nil
}

// recoveryText is the account of what may be lost.
func recoveryText(r *api.Recovery, now time.Time) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Node %s would continue with this state:\n", r.Node)
	fmt.Fprintf(&b, "  log      up to entry %d of term %d, known to be committed up to %d\n", r.Last, r.Term, r.Committed)
	if !r.Changed.IsZero() {
		fmt.Fprintf(&b, "  changed  %s, %s ago\n", console.Stamp(r.Changed), console.Ago(now.Sub(r.Changed)))
	}
	fmt.Fprintf(&b, "  config   version %d\n", r.Config)
	if !r.Voter {
		b.WriteString("This node has NO VOTE, so its copy of the cluster state may be outdated: recover on a voting node if possible.\n")
	}
	if len(r.Others) == 0 {
		return b.String()
	}
	b.WriteString("\nAny later changes on the other nodes will be lost:\n")
	rows := [][]string{{"  NODE", "VOTE", "HEARD", "LOG", "LOST"}}
	for _, m := range r.Others {
		vote, heard, log, lost := "no", "never", "unknown", "unknown"
		if m.Voter {
			vote = "yes"
		}
		if !m.Heard.IsZero() {
			heard = console.Ago(now.Sub(m.Heard)) + " ago"
		}
		if m.Last != 0 {
			log = fmt.Sprintf("entry %d of term %d", m.Last, m.Term)
			lost = "at least " + plain.Count(int(m.Lost(r)), "change")
			if m.Lost(r) == 0 {
				lost = "no known changes"
			}
		}
		rows = append(rows, []string{"  " + m.Name, vote, heard, log, lost})
	}
	b.WriteString(console.Table(rows))
	return strings.TrimRight(b.String(), "\n")
}
