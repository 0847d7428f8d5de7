package sitecmd

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

func drill(app *console.App) *cobra.Command {
	return console.Noun("drill", "Test a promotion at the standby site while the primary site keeps running",
		drillStep(app, apitypes.DrillRequest{}, &cobra.Command{
			Use: "start", Short: "Promote the databases at the standby site for a test", Example: "  crm site drill start",
			Long: "Run it at the standby site. Service addresses and all other resources that depend on the databases or on the ticket\n" +
				"are stopped during the drill, so connect to the node's own address. Nothing is replicated until the drill ends.",
		}),
		drillStep(app, apitypes.DrillRequest{End: true}, &cobra.Command{
			Use: "end", Short: "Discard the writes of the drill, and follow the primary site again", Example: "  crm site drill end",
		}))
}

// drillStep completes the command that sends a request.
func drillStep(app *console.App, req apitypes.DrillRequest, cmd *cobra.Command) *cobra.Command {
	var dry bool
	cmd.Args, cmd.ValidArgsFunction = console.NoArguments, cobra.NoFileCompletions
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		change, err := app.API().SiteDrill(cmd.Context(), req, true)
		if err != nil {
			return err
		}
		plan := "nothing changes at site " + change.Site
		if change.Changed {
			plan = fmt.Sprintf("the drill at site %s %ss:\n  %s", change.Site, cmd.Name(), strings.Join(change.Effects, "\n  "))
		}
		if dry {
			return app.Show(change, func() string { return plan + "\n" })
		}
		if app.Note("%s", plan); change.Changed {
			if err := app.Confirm("", "Continue?"); err != nil {
				return err
			}
			if change, err = app.API().SiteDrill(cmd.Context(), req, false); err != nil {
				return err
			}
		}
		result := "accepted: see 'crm site status'"
		if !app.NoWait {
			if result, err = awaitDrill(cmd.Context(), app, req.End); err != nil {
				return err
			}
		}
		return app.Show(change, func() string { return result + "\n" })
	}
	cmd.Flags().BoolVar(&dry, "dry-run", false, "show the plan, but change nothing")
	return cmd
}

// awaitDrill describes the site when its drill has started or ended. The daemons do not depend on it.
func awaitDrill(ctx context.Context, app *console.App, end bool) (string, error) {
	began, limit := time.Now(), cmp.Or(time.Duration(app.Wait), 2*time.Minute)
	for sleep.For(ctx, 200*time.Millisecond) == nil {
		site, err := app.API().SiteReport(ctx)
		if err != nil {
			return "", err
		}
		var primaries []string
		for _, name := range mapkeys.Sorted(site.Databases) {
			if node := site.Databases[name].Primary().Node; node != "" {
				primaries = append(primaries, name+" accepts test writes on "+node)
			}
		}
		switch {
		case end && site.Drill == "":
			return "site " + site.Name + " is not in a drill", nil
		case !end && site.Drill != protocol.DrillRunning:
			return "", exit.Errorf(exit.Failure, "the drill was ended in the meantime: see 'crm history'")
		case !end && len(primaries) == len(site.Databases):
			return strings.Join(primaries, "\n"), nil
		case time.Since(began) > limit:
			return "", apitypes.Errorf(apitypes.Timeout, "site %s has not finished after %s, but the change continues: see 'crm status'", site.Name, limit)
		}
	}
	return "", exit.Errorf(exit.Failure, "interrupted: the change was accepted and continues; see 'crm site status'")
}
