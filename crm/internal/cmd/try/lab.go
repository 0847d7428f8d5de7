package try

import (
	"context"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/lab"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// Lab is "crm lab".
func Lab(app *console.App) *cobra.Command {
	name := new(string)
	cmd := console.Noun("lab", "Try things on a cluster of whole machines, all on this one",
		newLabUp(app, name), newLabStatus(app, name), newLabExec(app, name), newLabApply(app, name), newLabCopy(app, name),
		newLabKill(app, name), newLabBoot(app, name), newLabCut(app, name), newLabHeal(app, name), newLabFencing(app, name),
		newLabProbe(app, name), newLabForward(app, name), newLabDown(app, name), newLabKeep(app))
	cmd.Long = `Try things on a cluster of whole machines, all on this one: a configuration before
production gets it, a failure, an upgrade. Each host has this machine's programs
and a systemd, a disk and a network of its own. Nothing that happens there reaches
this machine, and 'crm lab down' leaves nothing behind. Needs root.`
	cmd.Example = "  crm lab up\n  crm lab exec n1 -- crm status\n  crm lab kill n1\n  crm lab down"
	cmd.PersistentFlags().StringVar(name, "name", console.EnvOr("HOLDFAST_LAB", lab.DefaultName), "which lab, where there are several (HOLDFAST_LAB)")
	// A flag without completion is no reason to fail.
	_ = cmd.RegisterFlagCompletionFunc("name", func(_ *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		names, _ := lab.Names()
		return console.Matching(names, nil, prefix), console.WordsOnly
	})
	return cmd
}

func newLabStatus(app *console.App, name *string) *cobra.Command {
	return &cobra.Command{
		Use:   "status",
		Short: "Show the hosts of a lab, their cluster, and what is cut",
		Long: `Show the hosts of a lab, their cluster as each of them sees it, and what is cut. Links
are numbered from 0, as 'crm cluster links' does: eth0, eth1 and so on.`,
		Example: "  crm lab status\n  crm -o json lab status",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := lab.NewClient(*name)
			if err != nil {
				return err
			}
			defer c.Close()
			s, err := c.Status(cmd.Context())
			if err != nil {
				return err
			}
			return app.Show(s, func() string { return labText(s) })
		},
	}
}

func power(h lab.Host) string {
	if h.On {
		return "on"
	}
	return "off"
}

func labText(s *lab.Status) string {
	head := []string{"HOST", "POWER", "CLUSTER"}
	var rows [][]string
	for _, h := range s.Hosts {
		rows = append(rows, append([]string{h.Name, power(h), h.View}, h.Addresses...))
	}
	for range s.Hosts[0].Addresses {
		head = append(head, "LINK "+string(rune('0'+len(head)-3)))
	}
	var b strings.Builder
	b.WriteString(console.Table(append([][]string{head}, rows...)))
	if c := s.Cluster; c != nil {
		b.WriteString("\nCluster " + c.Name + ": " + plain.Count(c.Nodes, "node") + ", " + string(c.Health))
		if len(c.Reasons) > 0 {
			b.WriteString(": " + c.Reasons[0])
		}
		b.WriteString("\n")
	}
	if len(s.Disks) > 0 {
		b.WriteString("Shared: " + strings.Join(s.Disks, ", ") + "\n")
	}
	for _, cut := range s.Cuts {
		b.WriteString("CUT: " + cut + "\n")
	}
	for _, fault := range s.Fencing {
		b.WriteString("FENCING: " + fault + "\n")
	}
	return b.String()
}

func newLabDown(app *console.App, name *string) *cobra.Command {
	return &cobra.Command{
		Use:   "down",
		Short: "End a lab and remove all of it",
		Long: `End a lab and remove all of it, also after a crash. What was written on its hosts
is gone.`,
		Example: "  crm lab down\n  crm lab down --name upgrade",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			removed, err := lab.Down(cmd.Context(), *name)
			if err != nil {
				return err
			}
			return app.Show(removed, func() string { return "removed " + strings.Join(removed.What, ", ") + "\n" })
		},
	}
}

// newLabKeep is the process that 'crm lab up' leaves in the background.
func newLabKeep(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "keep NAME",
		Short:   "Keep a lab",
		Example: "  crm lab keep lab",
		Hidden:  true,
		Args:    console.Takes(1, 1, "a name"),
		RunE:    func(cmd *cobra.Command, _ []string) error { return lab.Keep(cmd.Context(), app.In, os.Stderr) },
	}
}

// completeLabHosts offers the hosts of a lab.
func completeLabHosts(name *string, more ...string) console.Completer {
	return func(_ *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		return console.Matching(append(lab.Hosts(*name), more...), args, prefix), console.WordsOnly
	}
}

// labHost finds a host of a lab.
func labHost(ctx context.Context, name, host string) (*lab.Host, error) {
	c, err := lab.NewClient(name)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.Host(ctx, host)
}
