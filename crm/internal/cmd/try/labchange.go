package try

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/lab"
)

// changeLab does something to hosts of a lab, and says what is so then.
func changeLab(ctx context.Context, a *console.App, name string, change lab.Change) error {
	s, err := askLab(ctx, name, func(c *lab.Client, ctx context.Context) (*lab.Status, error) { return c.Change(ctx, change) })
	if err != nil {
		return err
	}
	return a.Show(s, func() string { return changeText(s, change) })
}

// changeText says what a change was about, and nothing else of the lab.
func changeText(s *lab.Status, c lab.Change) string {
	switch c.Verb {
	case lab.Cut, lab.Heal:
		return linesOr(s.Cuts, "no links are cut")
	case lab.Fence:
		return linesOr(s.Fencing, "the fence device works")
	case lab.DiskFault:
		return linesOr(fromVMs(s, describeDisks), "all disks work")
	case lab.Clock:
		return linesOr(fromVMs(s, describeClock), "no clock has an offset")
	case lab.Snapshot:
		return fmt.Sprintf("saved snapshot %q of %s\n", c.Snapshot, strings.Join(c.Hosts, ", "))
	}
	var b strings.Builder
	for _, h := range s.Hosts {
		if h.Name != hosts.Client && (len(c.Hosts) == 0 || slices.Contains(s.Expand(c.Hosts...), h.Name)) {
			fmt.Fprintf(&b, "%s is %s\n", h.Name, power(h))
		}
	}
	return b.String()
}

func linesOr(lines []string, none string) string {
	if len(lines) == 0 {
		return none + "\n"
	}
	return strings.Join(lines, "\n") + "\n"
}

func newLabKill(app *console.App, name *string) *cobra.Command {
	return onHosts(app, name, &lab.Change{Verb: lab.Kill}, &cobra.Command{
		Use:   "kill HOST…",
		Short: "Cut the power of hosts",
		Long: `Cut the power of hosts: all their processes die immediately, as in a crash. The disk
is kept; a virtual machine loses the data that it has not synced.
For a shutdown: crm lab exec HOST -- systemctl poweroff

The name of a site stands for all its nodes. They stay off until 'crm lab boot'.`,
		Example: "  crm lab kill n2",
	})
}

func newLabBoot(app *console.App, name *string) *cobra.Command {
	return &cobra.Command{
		Use:               "boot [HOST…]",
		Short:             "Switch hosts on, and wait until they are up",
		Long:              "Switch hosts on, and wait until they are up. The default is all hosts that are off.",
		Example:           "  crm lab boot n2\n  crm lab boot",
		ValidArgsFunction: completeLabHosts(name),
		RunE: func(cmd *cobra.Command, args []string) error {
			return changeLab(cmd.Context(), app, *name, lab.Change{Verb: lab.Boot, Hosts: args})
		},
	}
}

func newLabCut(app *console.App, name *string) *cobra.Command {
	change := lab.Change{Verb: lab.Cut}
	cmd := onHosts(app, name, &change, &cobra.Command{
		Use:   "cut HOST…",
		Short: "Drop all network traffic to and from hosts",
		Long: `Drop all network traffic to and from hosts. Their interfaces stay up, as when an
upstream switch fails. The fence device remains reachable.

A site is cut off from the other sites. Its nodes still reach each other and the client.`,
		Example: `  crm lab cut n2
  crm lab cut n2 --from n3 --link 1
  crm lab cut n1 --loss 20
  crm lab cut n1 client --from n2,n3`,
	})
	wireFlags(cmd, &change, name)
	cmd.Flags().IntVar(&change.Loss, "loss", 100, "drop this percentage of packets at random")
	cmd.Flags().BoolVar(&change.OneWay, "one-way", false, "drop only outgoing traffic")
	return cmd
}

func newLabHeal(app *console.App, name *string) *cobra.Command {
	change := lab.Change{Verb: lab.Heal}
	cmd := onHosts(app, name, &change, &cobra.Command{
		Use:     "heal [HOST…]",
		Short:   "Restore network links that were cut",
		Long:    "Restore network links that were cut: all of them, or only those between the specified hosts.",
		Example: "  crm lab heal\n  crm lab heal n2 --from n3",
	})
	cmd.Args = nil // the hosts are optional
	wireFlags(cmd, &change, name)
	return cmd
}

func wireFlags(cmd *cobra.Command, change *lab.Change, name *string) {
	cmd.ValidArgsFunction = completeLabHosts(name, hosts.Client)
	cmd.Flags().StringSliceVar(&change.From, "from", nil, "only traffic to and from these hosts")
	cmd.Flags().IntSliceVar(&change.Links, "link", nil, "only on this link, numbered from 0")
	// A flag without completion is no reason to fail.
	_ = cmd.RegisterFlagCompletionFunc("from", cmd.ValidArgsFunction)
}

func newLabFencing(app *console.App, name *string) *cobra.Command {
	change := lab.Change{Verb: lab.Fence}
	cmd := &cobra.Command{
		Use:   "fencing works|refuses|hangs|slow|stale|lies|stays-off [HOST…]",
		Short: "Simulate faults of the fence device",
		Long: `Simulate a fault of the fence device, for the specified hosts or for all.

  refuses    The device answers with an error.
  hangs      The device never answers.
  slow       A host is switched after --time, even if the sender of the request has died.
             A query takes the same time, but at most ten seconds.
  stale      After a change, the status reports the previous power state for --time.
  lies       The device reports success, but does nothing.
  stays-off  Fencing succeeds, but the host stays off until 'crm lab boot'.
  works      The device works normally again.`,
		Example: "  crm lab fencing refuses n2\n  crm lab fencing slow --time 30s\n  crm lab fencing works",
		Args:    console.Takes(1, -1, "works, refuses, hangs, slow, stale, lies or stays-off"),
		ValidArgsFunction: func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
			if len(args) == 0 {
				return console.Matching(lab.Faults(), nil, prefix), console.WordsOnly
			}
			return completeLabHosts(name)(cmd, args[1:], prefix)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("time") && change.Time <= 0 {
				return exit.Errorf(exit.Usage, "--time must be positive, such as 50ms or 30s")
			}
			change.Fault, change.Hosts = lab.Fault(args[0]), args[1:]
			return changeLab(cmd.Context(), app, *name, change)
		},
	}
	cmd.Flags().DurationVar(&change.Time, "time", 0, "the time for slow and stale (default "+lab.FaultTime.String()+")")
	// A flag without completion is no reason to fail.
	_ = cmd.RegisterFlagCompletionFunc("time", cobra.FixedCompletions([]string{"50ms", "5s", "30s", "60s"}, console.WordsOnly))
	return cmd
}
