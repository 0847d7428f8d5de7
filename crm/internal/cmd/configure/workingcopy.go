package configure

import (
	"cmp"
	"context"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// errNoDraft tells that a command belongs into the shell.
func errNoDraft(name string) error {
	return exit.Errorf(exit.Usage, "there is no working copy outside of the shell, because changes are committed immediately: start 'crm', then 'configure', to use %q", name)
}

func newConfigureVerify(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "verify",
		Short:   "Validate the active configuration or the working copy",
		Example: "  crm configure verify",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			docs, err := PresentSet(cmd.Context(), app)
			if err != nil {
				return err
			}
			v, err := app.API().Validate(cmd.Context(), api.Candidate{Documents: api.Documents(docs), CheckOptions: api.CheckOptions{Force: app.Force, All: app.Draft == nil}})
			if err != nil {
				return err
			}
			return printVerdict(app, v)
		},
	}
}

func printVerdict(a *console.App, v *api.Verdict) error {
	if a.Output == console.JSON {
		if err := a.PrintJSON(v); err != nil {
			return err
		}
		if !v.OK {
			return &exit.Error{Code: exit.Config}
		}
		return nil
	}
	if !v.OK {
		return &exit.Invalid{Found: v.Diagnostics}
	}
	a.PrintDiagnostics(v.Diagnostics)
	if n := len(v.Diagnostics); n > 0 {
		return a.Print("The configuration is valid, with %s.\n", plain.Count(n, "warning"))
	}
	return a.Print("The configuration is valid.\n")
}

func newConfigureDiff(app *console.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "diff [FILE…]",
		Short:   "Compare files or the working copy with the active configuration",
		Long:    "Compare files with the active configuration, object by object. In the crm shell, if no files are specified, show the changes in the working copy.",
		Example: "  crm configure diff web.hcl",
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := candidateOf(cmd.Context(), app, args, false)
			if err != nil {
				return err
			}
			plan, err := app.API().Plan(cmd.Context(), c)
			if err != nil {
				return err
			}
			return ShowChanges(app, plan.Changes)
		},
	}
	takesName(app, cmd)
	return cmd
}

// ShowChanges prints the difference between two configurations.
func ShowChanges(a *console.App, changes []config.Change) error {
	return a.Show(changes, func() string { return cmp.Or(config.DiffText(changes), "No difference.\n") })
}

// candidateOf is the configuration in force with files put into it, or without
// files the working copy. With prune nothing but the files stays.
func candidateOf(ctx context.Context, a *console.App, files []string, prune bool) (api.Candidate, error) {
	if len(files) == 0 {
		if a.Draft == nil {
			return api.Candidate{}, exit.Errorf(exit.Usage, "specify the files, or - for standard input")
		}
		return api.Candidate{Base: a.Draft.Base.Version, Documents: api.Documents(a.Draft.Set)}, nil
	}
	docs, err := ReadDocuments(a, files)
	if err != nil {
		return api.Candidate{}, err
	}
	base, err := a.API().Config(ctx)
	if err != nil {
		return api.Candidate{}, err
	}
	how := "update"
	if prune {
		how = "replace"
	}
	set, _, err := putDocuments(a, base.Set(), how, docs, nil)
	return api.Candidate{Base: base.Version, Documents: api.Documents(set)}, err
}

func newConfigurePlan(app *console.App) *cobra.Command {
	cmd := Plan(app)
	cmd.Use = "plan [FILE…]"
	cmd.Example = "  crm configure plan web.hcl"
	cmd.Long = "Preview the effects of the working copy or of files. " + cmd.Long
	return cmd
}

func newConfigureCommit(app *console.App) *cobra.Command {
	var comment string
	cmd := &cobra.Command{
		Use:   "commit",
		Short: "Apply the changes in the working copy",
		Long: `Apply the changes in the working copy. The plan is shown, and needs confirmation if it has
actions. If somebody else has changed the configuration in the meantime, the changes
are merged object by object and conflicts are shown. While a draft is in use,
the changes are saved to the draft (see 'crm cib').`,
		Example: "  commit\n  commit --comment \"new address\"",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if app.Draft == nil {
				return errNoDraft("commit")
			}
			if app.Draft.Stored != nil {
				return SaveDraft(cmd.Context(), app)
			}
			return commitDraft(cmd.Context(), app, comment)
		},
	}
	cmd.Flags().StringVar(&comment, "comment", "", "a comment to record in the history")
	return cmd
}

// commitDraft commits the working copy; first it is rebased when the base has
// moved.
func commitDraft(ctx context.Context, a *console.App, comment string) error {
	return Redo(ctx, a, func() error { return commitOnNewest(ctx, a, comment) })
}

func commitOnNewest(ctx context.Context, a *console.App, comment string) error {
	now, err := a.API().Config(ctx)
	if err != nil {
		return err
	}
	if now.Version != a.Draft.Base.Version {
		if err := rebase(ctx, a, now); err != nil {
			return err
		}
	}
	return commit(ctx, a, api.Candidate{Base: a.Draft.Base.Version, Documents: api.Documents(a.Draft.Set), Comment: comment}, a.Draft.Named...)
}

// rebase puts the working copy on top of a newer version. Conflicts fail it, unless -F is given.
func rebase(ctx context.Context, a *console.App, now *api.Configuration) error {
	a.Note("Version %d by %s was committed in the meantime (%s).", now.Version, now.Author, now.Comment)
	drop := "'refresh'"
	if a.Draft.Stored != nil {
		drop = "'crm cib reset " + a.Draft.Stored.Name + "'"
	}
	merged, err := merge(ctx, a, a.Draft.Base.Set(), a.Draft.Set, now.Set(), drop)
	if err != nil {
		return err
	}
	a.Draft.Base, a.Draft.Set = now, merged
	a.Note("Your changes were merged with that version.")
	return nil
}

func newConfigureRefresh(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "refresh",
		Short:   "Discard the changes in the working copy",
		Long:    "Discard the changes in the working copy, after confirmation, and reload the active configuration.",
		Example: "  refresh",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if app.Draft == nil {
				return errNoDraft("refresh")
			}
			if app.Draft.Dirty && !app.InBatch {
				if err := app.Confirm(clicodes.DropsChanges, "Discard the uncommitted changes?"); err != nil {
					return err
				}
			}
			return refreshDraft(cmd.Context(), app)
		},
	}
}

func newConfigureSave(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "save FILE",
		Short: "Write the configuration into one file",
		Long: `Write the configuration, or the working copy, into one file; "-" is standard output.
'crm configure load' reads it again. An existing file is replaced only with -F.`,
		Example: "  crm configure save backup.hcl",
		Args:    console.Takes(1, 1, "a file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			set, err := PresentSet(cmd.Context(), app)
			if err != nil {
				return err
			}
			defer noteUnsaved(cmd.Context(), app)
			text := savedText(set, filepath.Base(args[0]))
			if args[0] == "-" {
				return app.PrintAsIs("%s", app.Source(text))
			}
			return app.WriteFile(args[0], []byte(text), 0o600)
		},
	}
}

// noteUnsaved tells of the settings, which crmsh would save as attributes and constraints.
func noteUnsaved(ctx context.Context, a *console.App) {
	st, err := a.API().Status(ctx)
	if err != nil || a.DraftInUse() != "" || len(st.Manual) == 0 {
		return
	}
	a.Note("note: the saved file omits %s made by commands such as stop, standby and ban; 'crm cluster backup' saves such settings, and 'crm status' lists them", plain.Count(len(st.Manual), "setting"))
}

// savedText is the configuration as a file of this name is to hold it. A file is read as the
// document of its own name, so a document with another name gets a heading.
func savedText(set config.Set, file string) string {
	text := DocumentsText(set)
	if len(set.Documents) == 0 || documentsOf(file, []byte(text))[0].Name == set.Documents[0].Name {
		return text
	}
	return JoinDocuments(set.Documents)
}

// decode reads documents that the cluster has accepted.
func decode(ctx context.Context, a *console.App, set config.Set) (*config.Decoded, error) {
	names, err := a.API().Names(ctx)
	if err != nil {
		return nil, err
	}
	d, _ := config.Decode(set, config.Options{NoLints: true, KnownNodes: names.Nodes, Former: func(_, _ string) bool { return true }})
	return d, nil
}

// PresentDecoded is the working copy, or the configuration in force, decoded.
func PresentDecoded(ctx context.Context, a *console.App) (*config.Decoded, error) {
	set, err := PresentSet(ctx, a)
	if err != nil {
		return nil, err
	}
	return decode(ctx, a, set)
}

// PresentSet is the working copy, or the configuration in force.
func PresentSet(ctx context.Context, a *console.App) (config.Set, error) {
	if a.Draft != nil {
		return a.Draft.Set, nil
	}
	c, err := a.API().Config(ctx)
	if err != nil {
		return config.Set{}, err
	}
	return c.Set(), nil
}
