package dbcmd

import (
	"context"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

func rebuild(app *console.App) *cobra.Command {
	c := &change{app: app, verb: "rebuild"}
	return c.command("Replace a replica's data with a copy of the primary's",
		"Restarts the instance on NODE, sets its data aside, and copies the primary's data. The old data is kept for 14 days.",
		"  crm db rebuild n2")
}

func promote(app *console.App) *cobra.Command {
	c := &change{app: app, verb: "promote"}
	cmd := c.command("Make a node the primary although it may lack writes",
		"Restarts all instances, and promotes NODE with the data that it has. A node with other writes keeps its data until\n"+
			"you rebuild it. To exchange the roles of a healthy primary and replica, use 'crm resource move' instead.",
		"  crm db promote n2 --dry-run\n  crm db promote n2 --accept-loss")
	cmd.Flags().BoolVar(&c.req.AcceptLoss, "accept-loss", false, "give up the writes that the node lacks (required)")
	return cmd
}

func restore(app *console.App) *cobra.Command {
	c := &change{app: app, verb: "restore"}
	cmd := c.command("Return the whole database to a backup",
		"Restarts all instances, promotes NODE with a physical backup, and rebuilds the other nodes. The old data of all nodes\n"+
			"is kept for 14 days. Without --from or --time, the database must be stopped and the backup must be in NODE's data directory.",
		"  crm db restore n1 --from /srv/backup\n  crm db restore n1 --time '2027-03-01 14:30:00'")
	cmd.Flags().StringVar(&c.time, "time", "", "recover PostgreSQL's pgBackRest repository up to this `time`; run the command on NODE")
	_ = cmd.RegisterFlagCompletionFunc("time", cobra.NoFileCompletions) // the flag exists
	cmd.Flags().StringVar(&c.req.From, "from", "", "the `directory` on the node that holds the backup")
	_ = cmd.MarkFlagDirname("from") // the flag exists
	cmd.MarkFlagsMutuallyExclusive("from", "time")
	return cmd
}

// change is one of the commands that replace data.
type change struct {
	app            *console.App
	verb, resource string
	time           string
	dry            bool
	req            apitypes.DatabaseRequest
}

func (c *change) command(short, long, example string) *cobra.Command {
	cmd := &cobra.Command{
		Use: c.verb + " NODE", Short: short, Long: long, Example: example,
		Args: console.Takes(1, 1, "a node"), ValidArgsFunction: console.CompleteOne(c.app.CompleteNodes),
		RunE: func(cmd *cobra.Command, args []string) error {
			c.req.Node, c.req.Force = args[0], c.app.Force
			return c.run(cmd.Context())
		},
	}
	cmd.Flags().StringVar(&c.resource, "resource", "", "the `database`, if the cluster has several")
	_ = cmd.RegisterFlagCompletionFunc("resource", names(c.app)) // the flag exists
	cmd.Flags().BoolVar(&c.dry, "dry-run", false, "show what would be lost, but change nothing")
	return cmd
}

func (c *change) run(ctx context.Context) error {
	name, err := c.database(ctx)
	if err != nil {
		return err
	}
	if c.time == "" {
		return c.submit(ctx, name)
	}
	if c.req.From, err = c.recoverBackup(ctx, name); err != nil {
		return err
	}
	if err := c.submit(ctx, name); err != nil || c.dry || c.app.NoWait { // the agent may still be reading the directory
		c.app.Note("the recovered data remains in %s: pass it to --from, or delete it when no restore is running", c.req.From)
		return err
	}
	return os.RemoveAll(c.req.From)
}

func (c *change) submit(ctx context.Context, name string) error {
	plan, err := c.app.API().ChangeDatabase(ctx, name, c.verb, c.req, true)
	if err != nil {
		return err
	}
	lines := []string{plan.Text}
	if len(plan.Findings.At(finding.Ask)) == 0 {
		lines = append(lines, "the database loses no writes that a node has now")
	}
	switch {
	case c.dry:
		return c.app.Show(plan, func() string {
			return strings.Join(append(lines, lists.Map(plan.Findings, func(f finding.Finding) string { return f.Text })...), "\n") + "\n"
		})
	case c.verb == "promote" && !c.req.AcceptLoss:
		c.app.Tell(plan.Findings...)
		return exit.Errorf(exit.Usage, "promoting %s gives up the writes that it lacks: confirm that with --accept-loss", c.req.Node)
	}
	if err := submit.ReviewSteps(c.app, lines, plan.Findings, true); err != nil {
		return err
	}
	client := c.app.ClientWith(time.Hour) // the answer comes when the servers have stopped
	defer client.Close()
	client.OnAnswer(c.app.Readable)
	done, err := client.ChangeDatabase(ctx, name, c.verb, c.req, false)
	if err != nil {
		return err
	}
	// The promotion is blocked until the agent has prepared the data.
	if err := submit.FollowTolerating(ctx, c.app, done, true); err != nil || c.app.NoWait {
		return err
	}
	return c.await(ctx, name)
}

// database returns the name from --resource, or else that of the only database.
func (c *change) database(ctx context.Context) (string, error) {
	if c.resource != "" {
		return c.resource, nil
	}
	all, err := c.app.API().Databases(ctx)
	switch {
	case err != nil:
		return "", err
	case len(all) == 0:
		return "", apitypes.Errorf(apitypes.NoSuch, "there are no databases")
	case len(all) > 1:
		return "", exit.Errorf(exit.Usage, "name the database with --resource: %s", strings.Join(lists.Map(all, func(d apitypes.Database) string { return d.Resource }), ", "))
	}
	return all[0].Resource, nil
}

// await reports progress until the node serves in its new role. The agents copy data after their start has returned.
func (c *change) await(ctx context.Context, name string) error {
	limit, told := time.Duration(c.app.Wait), ""
	for began := time.Now(); limit == 0 || time.Since(began) < limit; {
		st, err := c.app.API().Status(ctx)
		if err != nil {
			return err
		}
		found, err := named(st.Databases, name)
		if err != nil {
			return err
		}
		at := slices.IndexFunc(found[0].Instances, func(i apitypes.Instance) bool { return i.Node == c.req.Node })
		state := apitypes.InstanceStopped
		if at >= 0 {
			state = found[0].Instances[at].State
		}
		asked := slices.ContainsFunc(st.Nodes, func(n api.Node) bool { return n.Name == c.req.Node && n.Attributes[name+datagate.RebuildSuffix] != "" })
		switch doing := c.doing(st, name); {
		case state == apitypes.InstanceStopped || state == apitypes.InstanceFailed:
			return exit.Errorf(exit.Failure, "%s has failed or stopped on %s: see 'crm status'", name, c.req.Node)
		case c.verb == "rebuild" && state == apitypes.InstanceStreaming && !asked:
			c.app.Note("%s is a replica again; 'crm db status' lists its old data", c.req.Node)
			return nil
		case state == apitypes.InstanceRunning && found[0].Chosen == "":
			c.app.Note("%s is the primary; 'crm db status' shows the other nodes", c.req.Node)
			return nil
		case doing != told && doing != "":
			told = doing
			c.app.Note("  %s", doing)
		}
		if sleep.For(ctx, 200*time.Millisecond) != nil {
			return exit.Errorf(exit.Failure, "interrupted: the change was accepted and continues; see 'crm db status'")
		}
	}
	return exit.Errorf(exit.Timeout, "not done after %s, but the change continues: see 'crm db status'", limit)
}

// doing returns the agent's last report about the node, or "".
func (c *change) doing(st *api.Status, name string) string {
	for _, f := range st.Findings {
		if f.Resource == name && f.Node == c.req.Node && f.Detail != "" {
			return f.Detail
		}
	}
	return ""
}
