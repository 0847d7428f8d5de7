package configure

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// CIB is "crm cib": crmsh's shadow configurations, as drafts.
func CIB(app *console.App) *cobra.Command {
	cmd := console.Noun("cib", "Prepare configuration changes in drafts",
		newCIBNew(app), newCIBUse(app), newCIBList(app), newCIBDiff(app), newCIBCommit(app), newCIBReset(app), newCIBDelete(app))
	cmd.Long = `Prepare configuration changes in drafts. Drafts are stored in the cluster, so anybody can
continue one on any node, and they have no effect until committed. While a draft is in use,
'crm configure' works on it instead of the active configuration. Changes that others commit
in the meantime are merged into the draft.`
	cmd.Example = "  crm cib new later\n  crm -c later configure property no-quorum-policy=freeze\n  crm cib commit later"
	return cmd
}

func newCIBNew(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "new NAME [empty] [force]",
		Short: "Create a draft",
		Long: `Create a draft as a copy of the active configuration. With "empty", the draft contains only
what 'crm configure erase' would keep. "force" replaces a draft of the same name. The shell
then uses the draft, and moves uncommitted changes from its configure level into it.`,
		Example: "  crm cib new later\n  crm cib new scratch empty",
		Args:    console.Takes(1, 4, "a name"),
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, word := range args[1:] {
				if !slices.Contains([]string{"empty", "force", "withstatus"}, word) { // plans always use the live status
					return console.WrongWords(cmd)
				}
			}
			return newDraft(cmd.Context(), app, args[0], slices.Contains(args[1:], "empty"), app.Force || slices.Contains(args[1:], "force"))
		},
	}
}

func newDraft(ctx context.Context, a *console.App, name string, empty, replace bool) error {
	old, err := findDraft(ctx, a, name)
	switch code, _ := exit.Outcome(err); {
	case err == nil && !replace:
		return exit.Errorf(exit.Exists, "the draft %s already exists: replace it with -F", name)
	case err != nil && code != exit.NoSuchObject:
		return err
	}
	d, err := OpenWorkingCopy(ctx, a, "")
	if err != nil {
		return err
	}
	if a.Draft != nil && a.Draft.Dirty {
		d.Base, d.Set = a.Draft.Base, a.Draft.Set
	}
	if empty {
		d.Set = erased(d.Set)
	}
	change, err := a.API().SetDraft(ctx, state.SetDraft{Name: name, Seen: old.Revision, DraftText: d.Text()})
	switch {
	case err != nil:
		return err
	case a.InShell:
		err = useDraft(ctx, a, name)
	default:
		a.Note("To edit the draft: crm -c %s configure …", name)
	}
	return a.ShowChange(change, err)
}

func newCIBUse(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "use [NAME|live]",
		Short: "Switch the shell to a draft, or back to the active configuration",
		Long: `Switch the shell to a draft. Without a name, or with "live", switch back to the active
configuration. For a single command use 'crm -c NAME'; in a script, set CIB_shadow=NAME.`,
		Example:           "  cib use later\n  cib use live",
		Args:              console.Takes(0, 2, "a draft"),
		ValidArgsFunction: console.CompleteOne(app.Offer(draftNames)),
		RunE: func(cmd *cobra.Command, args []string) error {
			name := append(args, state.LiveDraft)[0]
			switch {
			case len(args) == 2 && args[1] != "withstatus":
				return console.WrongWords(cmd)
			case app.Draft != nil && app.Draft.Dirty:
				return exit.Errorf(exit.Usage, "there are changes pending: first 'commit' them, or discard them with 'refresh'")
			case !app.InShell && name != state.LiveDraft:
				return exit.Errorf(exit.Usage, "a draft stays selected only within the crm shell: use 'crm -c %s configure …', or run this command in the crm shell", name)
			}
			return useDraft(cmd.Context(), app, name)
		},
	}
}

// draftInfo is one line of "crm cib list".
type draftInfo struct {
	Name   string    `json:"name"`
	Author string    `json:"author"`
	At     time.Time `json:"at"`
	InUse  bool      `json:"in-use,omitempty"`
}

func newCIBList(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the drafts",
		Example: "  crm cib list",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			drafts, err := app.API().Drafts(cmd.Context())
			if err != nil {
				return err
			}
			list, rows := []draftInfo{}, [][]string{{"DRAFT", "CHANGED", "BY"}}
			for _, d := range drafts {
				info := draftInfo{d.Name, d.Author, time.UnixMilli(d.At).UTC(), d.Name == app.DraftInUse()}
				row := []string{d.Name, console.Stamp(info.At), d.Author}
				if info.InUse {
					row = append(row, "in use")
				}
				list, rows = append(list, info), append(rows, row)
			}
			return app.Show(list, func() string {
				if len(list) == 0 {
					return "There are no drafts. Create one with 'crm cib new NAME'.\n"
				}
				return console.Table(rows)
			})
		},
	}
}

// onDraft completes a command about the draft that it names, or else the one in use.
func onDraft(a *console.App, cmd *cobra.Command, run func(ctx context.Context, name string) error) *cobra.Command {
	cmd.Example = "  crm cib " + cmd.Use + " later"
	cmd.Use += " [NAME]"
	cmd.Args, cmd.ValidArgsFunction = console.Takes(0, 1, "a draft"), console.CompleteOne(a.Offer(draftNames))
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name := append(args, a.DraftInUse())[0]
		switch {
		case name == "":
			return exit.Errorf(exit.Usage, "no draft is in use: specify one (see: crm cib list)")
		case a.Draft != nil && a.Draft.Dirty:
			return exit.Errorf(exit.Usage, "there are changes pending: first 'commit' them, or discard them with 'refresh'")
		}
		return run(cmd.Context(), name)
	}
	return cmd
}

func newCIBDiff(app *console.App) *cobra.Command {
	return onDraft(app, &cobra.Command{
		Use:   "diff",
		Short: "Show what a draft would change",
		Long:  "Show what a draft would change in the active configuration. To see the resulting actions, run 'crm -c NAME configure plan'.",
	}, func(ctx context.Context, name string) error {
		d, err := OpenWorkingCopy(ctx, app, name)
		if err != nil {
			return err
		}
		before, err := decode(ctx, app, d.Base.Set())
		if err != nil {
			return err
		}
		after, err := decode(ctx, app, d.Set)
		if err != nil {
			return err
		}
		return ShowChanges(app, config.Diff(before, after))
	})
}

func newCIBCommit(app *console.App) *cobra.Command {
	return onDraft(app, &cobra.Command{
		Use:   "commit",
		Short: "Apply the changes of a draft",
		Long: `Apply the changes of a draft. The plan is shown, and needs confirmation if it has actions.
Changes that others have committed since the draft was created are kept. If both sides changed
the same object, nothing is applied; -F keeps their version of it. The draft remains
afterwards, with no pending changes.`,
	}, func(ctx context.Context, name string) error {
		d, err := OpenWorkingCopy(ctx, app, name)
		if err != nil {
			return err
		}
		own := *app
		own.Draft = d
		if err := commitDraft(ctx, &own, "draft "+name); err != nil {
			return err
		}
		return useDraft(ctx, app, app.DraftInUse())
	})
}

func newCIBReset(app *console.App) *cobra.Command {
	return onDraft(app, &cobra.Command{Use: "reset", Short: "Discard the changes of a draft"}, func(ctx context.Context, name string) error {
		if _, err := findDraft(ctx, app, name); err != nil {
			return err
		}
		live, err := OpenWorkingCopy(ctx, app, "")
		if err != nil {
			return err
		}
		return changeDraft(ctx, app, state.SetDraft{Name: name, DraftText: live.Text()})
	})
}

func newCIBDelete(app *console.App) *cobra.Command {
	return onDraft(app, &cobra.Command{Use: "delete", Short: "Delete a draft"}, func(ctx context.Context, name string) error {
		// Going back to the live cluster unasked would make the next lines of a script change it.
		if app.InShell && name == app.DraftInUse() {
			return exit.Errorf(exit.Usage, "the draft %s is in use: leave it first with 'cib use live'", name)
		}
		return changeDraft(ctx, app, state.SetDraft{Name: name, Delete: true})
	})
}

// changeDraft replaces or deletes a draft, whatever it holds.
func changeDraft(ctx context.Context, a *console.App, set state.SetDraft) error {
	old, err := findDraft(ctx, a, set.Name)
	if err != nil {
		return err
	}
	set.Seen = old.Revision
	change, err := a.API().SetDraft(ctx, set)
	if err == nil && a.Draft != nil {
		err = refreshDraft(ctx, a)
	}
	return a.ShowChange(change, err)
}

func draftNames(ctx context.Context, a *console.App, _ []string) (names []string) {
	drafts, _ := a.API().Drafts(ctx) // without a daemon there are none
	for _, d := range drafts {
		names = append(names, d.Name+"\t"+d.Author)
	}
	return names
}
