package setup

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/node/gctune"
	"github.com/holdfast-ha/holdfast/crm/witness"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/membership/identity"
	"github.com/holdfast-ha/holdfast/packaging"
)

// witnessPort is another one than a node's: a machine may be both, for different
// clusters.
const witnessPort = 7414

// Witness is "crm witness".
func Witness(app *console.App) *cobra.Command {
	cmd := console.Noun("witness", "Use this machine as a quorum witness for other clusters",
		newWitnessJoin(app), newWitnessList(app), newWitnessLeave(app), newWitnessRun(app))
	cmd.Long = `Use this machine as a quorum witness for other clusters. When a cluster of two or four nodes
splits in half, it needs a tie-breaker to decide which half continues. A witness runs no
resources; it needs 32 MB of disk space for each cluster, and an address that all nodes
of the cluster can reach.`
	cmd.Example = "  echo 1-prod-8f3k… | crm witness join -\n  crm witness list"
	return cmd
}

// witnessAPI is the client for this machine's witness.
func witnessAPI(a *console.App, cmd *cobra.Command) *api.Client {
	socket := witness.DefaultConfig().SocketPath()
	if cmd.Flags().Changed("socket") {
		socket = a.Socket
	}
	client := api.NewWitnessClient(socket)
	client.OnAnswer(a.Readable)
	return client
}

func newWitnessRun(app *console.App) *cobra.Command {
	cfg := witness.DefaultConfig()
	var level string
	cmd := &cobra.Command{
		Use:   "run",
		Short: "Run the daemon of a witness",
		Long: `Run the daemon of a witness in the foreground, until SIGTERM or SIGINT. The unit
holdfast-witness.service runs this command.`,
		Example: "  crm witness run\n  crm witness run --state-dir /tmp/w/state --run-dir /tmp/w/run",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			log, err := daemonLog(app.Err, level)
			if err != nil {
				return err
			}
			if err := absolute(&cfg.StateDir, &cfg.RunDir); err != nil {
				return err
			}
			cfg.Version, cfg.Logger = app.Version, log
			gctune.Start()
			if cmd.Flags().Changed("socket") {
				cfg.Socket = app.Socket
			}
			return stopped(log, witness.Run(cmd.Context(), cfg, func() { tellReady(log, cfg.SocketPath(), cfg.Version) }))
		},
	}
	f := cmd.Flags()
	f.StringVar(&cfg.StateDir, "state-dir", cfg.StateDir, "directory for the clusters' identities and logs")
	f.StringVar(&cfg.RunDir, "run-dir", cfg.RunDir, "directory for the socket and marker files; it must not survive a reboot")
	f.StringVar(&level, "log-level", console.EnvOr("HOLDFAST_LOG", "info"), "trace, debug, info, warn or error (HOLDFAST_LOG)")
	return cmd
}

func newWitnessJoin(app *console.App) *cobra.Command {
	m := &member{stateDir: console.StateDir()}
	cmd := &cobra.Command{
		Use:   "join [-|@FILE|TOKEN]",
		Short: "Join a cluster as its witness",
		Long: `Make this machine the witness of a cluster, and start the witness daemon if systemd
is running. A cluster has at most one witness. It votes while the number of voting
nodes is even.

` + tokenHelp,
		Example: "  echo 1-prod-8f3k… | crm witness join -\n  crm witness join @/run/token --name w1 --address 10.9.0.5",
		RunE:    func(cmd *cobra.Command, args []string) error { return witnessJoin(app, cmd, args, m) },
	}
	f := cmd.Flags()
	f.StringVar(&m.name, "name", "", "name of this witness in the cluster (default: the host's name)")
	f.StringSliceVar(&m.addresses, "address", nil, "address of this witness, IP or IP:PORT, one per network (default: the source address of the default route)")
	f.StringSliceVar(&m.links, "link", nil, "network interfaces to use, instead of --address: eth0,eth1")
	f.IntVar(&m.port, "port", witnessPort, "port for addresses that do not specify one; the witness uses the same port for all clusters")
	return cmd
}

func witnessJoin(a *console.App, cmd *cobra.Command, args []string, m *member) error {
	token, text, err := joinToken(a, "crm witness join", args)
	if err != nil {
		return err
	}
	if err := m.complete(a.Force); err != nil {
		return err
	}
	if id, err := identity.Load(m.stateDir); err == nil && token.Admits(id) && !a.Force {
		return exit.Refuse(exit.Unsafe, clicodes.AlreadyMember, "this machine is node %s of cluster %s: if it failed, the cluster would lose two votes; use another machine (or --force)", id.Node(), id.ClusterName())
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), joinLimit)
	defer cancel()
	if !cmd.Flags().Changed("socket") && startsUnits() {
		if err := startUnit(ctx, a, packaging.Witness); err != nil {
			return err
		}
	}
	client := witnessAPI(a, cmd)
	defer client.Close()
	v, err := client.JoinAsWitness(ctx, api.WitnessJoin{Token: text, Name: m.name, Addresses: m.addresses})
	if err != nil {
		return err
	}
	return a.Show(v, func() string {
		return fmt.Sprintf("This machine is the witness of %q, as %s. It votes while the number of nodes is even.\n", v.Cluster, v.Name)
	})
}

func newWitnessList(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "Show the clusters that this machine is a witness of",
		Example: "  crm witness list\n  crm -o json witness list",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			client := witnessAPI(app, cmd)
			defer client.Close()
			votes, err := client.Votes(cmd.Context())
			if err != nil {
				return err
			}
			return app.Show(votes, func() string { return votesText(votes) })
		},
	}
}

func votesText(votes []api.Vote) string {
	if len(votes) == 0 {
		return "This machine is not a witness of any cluster yet.\n"
	}
	rows := [][]string{{"CLUSTER", "ID", "AS", "NODES UP", "DC", "VOTE", "ADDRESS"}}
	var problems strings.Builder
	for _, v := range votes {
		dc, vote := v.Leader, "no"
		if !v.Quorum {
			dc = "NONE"
		}
		if v.Votes {
			vote = "yes"
		}
		if v.Problem != "" {
			vote = "FAILS"
			fmt.Fprintf(&problems, "\n%s: %s\n", v.Cluster, v.Problem)
		}
		rows = append(rows, []string{v.Cluster, v.ID[:min(8, len(v.ID))], v.Name, fmt.Sprintf("%d of %d", v.Up, v.Nodes), dc, vote, strings.Join(v.Addresses, ", ")})
	}
	return console.Table(rows) + problems.String()
}

func newWitnessLeave(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "leave CLUSTER",
		Short: "Remove this witness from a cluster",
		Long: `Permanently remove this witness from a cluster. CLUSTER is the cluster's name or, if
names are ambiguous, a prefix of its id. With --force the witness abandons a
cluster that no longer responds.`,
		Example:           "  crm witness leave prod",
		Args:              console.Takes(1, 1, "a cluster"),
		ValidArgsFunction: console.CompleteOne(completeVotes(app)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := app.Confirm(clicodes.MemberLeaves, "Cluster "+args[0]+" will lose its witness. Continue?"); err != nil {
				return err
			}
			client := witnessAPI(app, cmd)
			defer client.Close()
			return app.ShowChange(client.EndWitness(cmd.Context(), args[0], app.Force))
		},
	}
}

func completeVotes(a *console.App) console.Completer {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(console.ContextOf(cmd), console.CompletionLimit)
		defer cancel()
		client := witnessAPI(a, cmd)
		defer client.Close()
		votes, err := client.Votes(ctx)
		if err != nil {
			return nil, console.WordsOnly
		}
		names := lists.Map(votes, func(v api.Vote) string { return v.Cluster })
		return console.Matching(names, args, prefix), console.WordsOnly
	}
}
