package operate

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/inspect"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
)

// Fence is "crm fence".
func Fence(app *console.App) *cobra.Command {
	confirm := newNodeConfirmOff(app)
	confirm.Use = "confirm NODE"
	confirm.Example = "  crm fence confirm n3"
	return console.Noun("fence", "Test, inspect and manually confirm fencing",
		newFenceTest(app), newFenceLevels(app), newFenceDevices(app), newFenceHistory(app), newFenceCleanup(app), confirm)
}

func newFenceDevices(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "devices",
		Short:   "List the fence devices, and the nodes that cannot be fenced",
		Example: "  crm fence devices",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			st, err := app.API().Status(cmd.Context())
			if err != nil {
				return err
			}
			var out struct {
				Devices     []api.Resource    `json:"devices"`
				Unprotected map[string]string `json:"unprotected,omitempty"`
			}
			out.Unprotected = map[string]string{}
			for _, r := range st.Resources {
				if strings.HasPrefix(r.Agent, "stonith:") {
					out.Devices = append(out.Devices, r)
				}
			}
			var unprotected []string
			for _, n := range st.Nodes {
				if n.Unprotected != "" {
					out.Unprotected[n.Name] = n.Unprotected
					unprotected = append(unprotected, "  * "+n.Unprotected)
				}
			}
			return app.Show(out, func() string {
				text := "There are no fence devices.\n"
				if len(out.Devices) > 0 {
					text = inspect.ResourcesText(out.Devices)
				}
				if !st.Options.Fencing {
					text += "Fencing is switched off (fencing-enabled=false).\n"
				}
				if wrong := inspect.DoubtLines(st); len(wrong) > 0 {
					text += "Wrong:\n  * " + strings.Join(wrong, "\n  * ") + "\n"
				}
				if len(unprotected) > 0 {
					text += "Not protected:\n" + strings.Join(unprotected, "\n") + "\n"
				}
				return text
			})
		},
	}
}

func newFenceHistory(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:               "history [NODE]",
		Short:             "List past fencing operations: target, time, executing node and confirmation",
		Example:           "  crm fence history\n  crm fence history n3 -o json",
		Args:              console.Takes(0, 1, "at most a node"),
		ValidArgsFunction: console.CompleteOne(app.CompleteNodes),
		RunE: func(cmd *cobra.Command, args []string) error {
			st, err := app.API().Status(cmd.Context())
			if err != nil {
				return err
			}
			list := []api.FenceRecord{}
			for _, f := range st.FenceLog {
				if len(args) == 0 || f.Target == args[0] {
					list = append(list, f)
				}
			}
			return app.Show(list, func() string { return fenceHistoryText(list) })
		},
	}
}

func newFenceCleanup(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "cleanup [NODE]",
		Short: "Clear failed fencing attempts from the status",
		Long: `Clear the failed fencing attempts of one node, or of all nodes, from the status.
Successful attempts remain in the history.`,
		Example:           "  crm fence cleanup\n  crm fence cleanup n3",
		Args:              console.Takes(0, 1, "at most a node"),
		ValidArgsFunction: console.CompleteOne(app.CompleteNodes),
		RunE: func(cmd *cobra.Command, args []string) error {
			change, err := app.API().CleanupFencing(cmd.Context(), strings.Join(args, ""))
			if err != nil {
				return err
			}
			return submit.Follow(cmd.Context(), app, change)
		},
	}
}

func fenceHistoryText(list []api.FenceRecord) string {
	if len(list) == 0 {
		return "Nothing was fenced.\n"
	}
	var b strings.Builder
	for _, f := range list {
		result := "confirmed"
		if !f.OK {
			result = "FAILED: " + f.Error
		}
		fmt.Fprintf(&b, "%s  %s of %s (boot %d) by %s, %s, took %s\n", console.Stamp(f.Ended), f.Action, f.Target, f.Boot, f.Executor, result,
			f.Ended.Sub(f.Begun).Round(time.Millisecond))
		if f.Reason != "" {
			fmt.Fprintf(&b, "    why: %s\n", f.Reason)
		}
		for _, d := range f.Doubts {
			fmt.Fprintf(&b, "    ALARM: %s\n", d.Text)
		}
		if r := f.Receipt; r != nil {
			fmt.Fprintf(&b, "    proof: %s\n", r.Proof)
		}
	}
	return b.String()
}

// fenceNews is how often a person hears how a fencing goes on. Most take less.
const fenceNews = 10 * time.Second

// tellFencing says, while a fencing is waited for, which node runs it, by which devices, and what they said.
func tellFencing(ctx context.Context, a *console.App, node string) (stop func()) {
	if a.NoWait || a.Output != console.Text {
		return func() {}
	}
	client, devices := a.NewClient(), "" // the command's own client is busy
	return console.Meanwhile(ctx, fenceNews, func(ctx context.Context) {
		if levels, err := client.FenceLevels(ctx, node); err == nil {
			devices = devicesInOrder(levels)
		}
		if st, err := client.Status(ctx); err == nil {
			if text := fencingNews(st, node, devices); text != "" {
				a.Note("%s", text)
			}
		}
	})
}

// devicesInOrder is "ipmi-n3, then pdu-a and pdu-b".
func devicesInOrder(f *api.FenceLevels) string {
	var levels []string
	for _, l := range f.Levels {
		var names []string
		for _, d := range l.Devices {
			names = append(names, d.Device)
		}
		levels = append(levels, strings.Join(names, " and "))
	}
	return strings.Join(levels, ", then ")
}

// fencingNews is how the fencing of a node stands, and what a person can do; "" if there is none.
func fencingNews(st *api.Status, node, devices string) string {
	for i, f := range st.Fencing {
		if f.Target != node {
			continue
		}
		one := *st
		one.Fencing = st.Fencing[i : i+1]
		text := "  still in progress: " + inspect.FencingLines(&one)[0]
		if devices != "" {
			text += "; devices: " + devices
		}
		return text + fmt.Sprintf("\n  Ctrl-C stops waiting, but fencing continues. If no device answers and you are sure that %s is off: crm node confirm-off %s", node, node)
	}
	return ""
}
