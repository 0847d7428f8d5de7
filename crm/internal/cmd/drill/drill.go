package drill

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/state"
)

type options struct {
	fence, dryRun, noProbe bool
	timeout                time.Duration
}

// drill is one run of the command.
type drill struct {
	options
	app     *console.App
	client  *api.Client
	state   *state.State // before the first step
	initial *api.Status  // likewise
	steps   []*step
	moved   []*step // the moves that may have left a rule
}

// Drill is "crm drill".
func Drill(app *console.App) *cobra.Command {
	o := options{timeout: 10 * time.Minute}
	cmd := &cobra.Command{
		Use:   "drill [RESOURCE...]",
		Short: "Test failover by moving each service, and optionally fencing each node",
		Long: `Query the fence devices, then move each service to every node that may run it, and back.
Another node probes the service's addresses and measures the outage. Clients are interrupted,
so the command shows its plan and asks first. It stops at the first failure, and leaves
no rule behind, even if you interrupt it.

With --fence, each node except the one that runs the drill is also fenced, and must rejoin.
Only this detects a device that controls the wrong machine; that machine then loses power.`,
		Example:           "  crm drill\n  crm drill web --dry-run\n  crm drill --fence",
		Args:              cobra.ArbitraryArgs,
		ValidArgsFunction: app.CompleteResources,
		RunE: func(cmd *cobra.Command, names []string) error {
			if o.timeout < time.Second {
				return exit.Errorf(exit.Usage, "--timeout must be at least 1s")
			}
			return (&drill{options: o, app: app, client: app.API()}).command(cmd.Context(), names)
		},
	}
	cmd.Flags().BoolVar(&o.fence, "fence", false, "also fence the other nodes in turn, which kills their resources")
	cmd.Flags().BoolVar(&o.dryRun, "dry-run", false, "only show the plan")
	cmd.Flags().BoolVar(&o.noProbe, "no-probe", false, "do not probe the addresses, for networks where other nodes cannot reach them")
	cmd.Flags().Var((*console.Duration)(&o.timeout), "timeout", "time limit for each step, including a reboot")
	_ = cmd.RegisterFlagCompletionFunc("timeout", cobra.NoFileCompletions) // the flag exists
	return cmd
}

func (d *drill) command(ctx context.Context, names []string) error {
	if err := d.plan(ctx, names); err != nil {
		return err
	}
	if d.dryRun {
		return d.app.Show(report{DryRun: true, Steps: d.steps}, func() string { return planText(d.steps) + "\n" })
	}
	d.app.Note("%s", planText(d.steps))
	hazard, question := clicodes.AffectsOthers, "Each move interrupts clients. Start the drill?"
	if d.fence {
		hazard, question = clicodes.FencesNode, "Clients are interrupted, and nodes lose power. Start the drill?"
	}
	if err := d.app.Confirm(hazard, question); err != nil {
		return err
	}

	// A move may disconnect the administrator's own terminal. The drill must still remove its rules.
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGHUP)
	defer stop()
	brokenPipe := make(chan os.Signal, 1)
	signal.Notify(brokenPipe, syscall.SIGPIPE)
	defer signal.Stop(brokenPipe)

	failure := d.run(ctx)
	r := report{Passed: failure == nil, Steps: d.steps}
	if err := d.app.Show(r, r.text); failure == nil {
		return err
	}
	return exit.Errorf(exit.Failure, "%v", failure)
}
