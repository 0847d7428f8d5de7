package try

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/lab"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/vm"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// Lab is "crm lab".
func Lab(app *console.App) *cobra.Command {
	name := new(string)
	cmd := console.Noun("lab", "Run a test cluster of containers or virtual machines on this machine",
		newLabUp(app, name), newLabStatus(app, name), newLabExec(app, name), newLabApply(app, name), newLabCopy(app, name),
		newLabKill(app, name), newLabBoot(app, name), newLabCut(app, name), newLabHeal(app, name), newLabFencing(app, name),
		newLabPanic(app, name), newLabPause(app, name), newLabResume(app, name), newLabDisk(app, name), newLabClock(app, name),
		newLabSnapshot(app, name), newLabRevert(app, name), newLabWriter(), newLabRecords(app, name), newLabImage(app), newLabGuestAgent(),
		newLabProbe(app, name), newLabForward(app, name), newLabDown(app, name), newLabKeep(app))
	cmd.Long = `Run a test cluster on this machine, to try a configuration, a failure or an upgrade before
production. Each host has this machine's programs, and its own systemd, disk and
network. The hosts are isolated from this machine, and 'crm lab down' leaves nothing
behind. Needs root.

With 'crm lab up --vm' the hosts are virtual machines with their own kernels. Use them
to rehearse power cuts, panics, pauses, disk failures, wrong clocks and snapshots.`
	cmd.Example = "  crm lab up\n  crm lab exec n1 -- crm status\n  crm lab kill n1\n  crm lab down"
	cmd.PersistentFlags().StringVar(name, "name", console.EnvOr("HOLDFAST_LAB", lab.DefaultName), "the name of the lab, if there are several (HOLDFAST_LAB)")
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
		Short: "Show a lab's hosts, cluster state and disconnected network links",
		Long: `Show the hosts of a lab, each host's view of the cluster, and the network cuts. Links
are numbered from 0, as in 'crm cluster links': eth0, eth1 and so on.`,
		Example: "  crm lab status\n  crm -o json lab status",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := askLab(cmd.Context(), *name, (*lab.Client).Status)
			if err != nil {
				return err
			}
			return app.Show(s, func() string { return labText(s) })
		},
	}
}

func power(h lab.Host) string {
	if h.VM != nil && h.VM.State != vm.Running {
		return string(h.VM.State)
	}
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
	clusters := s.Clusters
	if s.Cluster != nil {
		clusters = []*lab.Cluster{s.Cluster}
	}
	if len(clusters) > 0 {
		b.WriteString("\n")
	}
	for _, c := range clusters {
		b.WriteString("Cluster " + c.Name + ": " + plain.Count(c.Nodes, "node") + ", " + string(c.Health))
		if len(c.Reasons) > 0 {
			b.WriteString(": " + c.Reasons[0])
		}
		b.WriteString("\n")
	}
	if len(s.Disks) > 0 {
		b.WriteString("Shared: " + strings.Join(s.Disks, ", ") + "\n")
	}
	section := func(label string, lines []string) {
		for _, line := range lines {
			b.WriteString(label + line + "\n")
		}
	}
	section("", fromVMs(s, describeSnapshots))
	section("CUT: ", s.Cuts)
	section("FENCING: ", s.Fencing)
	section("DISK: ", fromVMs(s, describeDisks))
	section("CLOCK: ", fromVMs(s, describeClock))
	return b.String()
}

func newLabDown(app *console.App, name *string) *cobra.Command {
	return &cobra.Command{
		Use:   "down",
		Short: "Stop a lab and remove it completely",
		Long: `Stop a lab and remove it completely, even after a crash. All data written on its hosts
is lost.`,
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
		Short:   "Run the background process that supervises a lab",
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

// askLab sends one request to the named lab.
func askLab[T any](ctx context.Context, name string, request func(*lab.Client, context.Context) (*T, error)) (*T, error) {
	c, err := lab.NewClient(name)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return request(c, ctx)
}

// labHost finds a host of a lab.
func labHost(ctx context.Context, name, host string) (*lab.Host, error) {
	return askLab(ctx, name, func(c *lab.Client, ctx context.Context) (*lab.Host, error) { return c.Host(ctx, host) })
}

func newLabExec(app *console.App, name *string) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "exec HOST [--] [COMMAND…]",
		Short: "Run a command or a shell on a host",
		Long: `Run a command or a shell on a host. It gets your standard input, and a terminal if
you have one; crm exits with its exit code. The host "client" is outside the cluster
and can reach it only over the network. The name of a site selects one of its nodes,
preferably the DC.`,
		Example:           "  crm lab exec n1\n  crm lab exec n1 -- crm status\n  crm lab exec client -- curl http://10.77.0.100/",
		Args:              console.Takes(1, -1, "a host"),
		ValidArgsFunction: console.CompleteOne(completeLabHosts(name, hosts.Client)),
		RunE: func(cmd *cobra.Command, args []string) error {
			command := args[1:]
			if len(command) > 0 && command[0] == "--" {
				command = command[1:]
			}
			return onLabHost(cmd.Context(), app, *name, args[0], command...)
		},
	}
	cmd.Flags().SetInterspersed(false) // what follows the host is the command's
	cmd.Annotations = map[string]string{console.ForeignWords: "yes"}
	return cmd
}

// onLabHost runs a command on a host with our streams. Its exit code becomes ours.
func onLabHost(ctx context.Context, a *console.App, name, host string, command ...string) error {
	h, err := labHost(ctx, name, host)
	if err != nil {
		return err
	}
	s := lab.Session{Command: command, In: a.In, Out: a.Out, Err: a.Err, Terminal: a.Interactive && a.Terminal}
	code, err := s.Run(ctx, h)
	switch {
	case errors.Is(err, hosts.ErrOff):
		return exit.Errorf(exit.NotApplicable, "%s has just been switched off", host)
	case err != nil:
		return exit.Errorf(exit.Unavailable, "%s: %w", host, err)
	case code != 0:
		return &exit.Error{Code: exit.Code(code)}
	}
	return nil
}

func newLabCopy(app *console.App, name *string) *cobra.Command {
	return &cobra.Command{
		Use:   "copy FROM… TO",
		Short: "Copy files to hosts, from hosts and between them",
		Long: `Copy files and directories to hosts, from hosts and between them. HOST:PATH is a path on a
host, where relative paths start in /root. Other paths are on this machine, where an
existing file is replaced only with -F. The destination SITE:PATH means every node of a site.`,
		Example: "  crm lab copy site.conf n1:/etc/nginx/conf.d/\n  crm lab copy n1:/var/log/syslog .",
		Args:    console.Takes(2, -1, "a source and a destination"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := lab.NewClient(*name)
			if err != nil {
				return err
			}
			defer c.Close()
			last := len(args) - 1
			site, path, onHost := strings.Cut(args[last], ":")
			if !onHost {
				return copyInLab(cmd.Context(), app, c, args[:last], args[last])
			}
			s, err := c.Machines(cmd.Context())
			if err != nil {
				return err
			}
			for _, host := range s.Expand(site) {
				if err := copyInLab(cmd.Context(), app, c, args[:last], host+":"+path); err != nil {
					return err
				}
			}
			return nil
		},
	}
}

func copyInLab(ctx context.Context, app *console.App, c *lab.Client, sources []string, destination string) error {
	to, err := labSpot(ctx, c, destination)
	if err != nil {
		return err
	}
	to.Keep = to.Host == nil && !app.Force // what is on a host of a lab ends with the lab
	for _, arg := range sources {
		from, err := labSpot(ctx, c, arg)
		if err != nil {
			return err
		}
		if err := lab.Copy(ctx, from, to); errors.Is(err, fs.ErrExist) {
			return exit.Refuse(exit.Exists, clicodes.FileExists, "copy %s to %s: %w: replace it with -F", arg, destination, err)
		} else if err != nil {
			return exit.Errorf(exit.CannotCreate, "copy %s to %s: %w", arg, destination, err)
		}
	}
	return nil
}

// labSpot reads HOST:PATH. What has a slash before the colon is a path.
func labSpot(ctx context.Context, c *lab.Client, text string) (lab.Spot, error) {
	host, path, ok := strings.Cut(text, ":")
	if !ok || strings.Contains(host, "/") {
		return lab.Spot{Path: text}, nil
	}
	h, err := c.Host(ctx, host)
	if err != nil {
		return lab.Spot{}, err
	}
	return lab.Spot{Host: h, Path: path}, nil
}
