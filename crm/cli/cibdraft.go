package cli

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/nearest"
)

// storedDraft is the draft on the cluster that a working copy was made from.
type storedDraft struct {
	name     string
	revision uint64
	set      config.Set // as it was opened
}

// besideDrafts are the commands that may run while a draft is in use. In crmsh the others would
// change only the shadow configuration, so a script must not reach the live cluster with them.
var besideDrafts = []string{"", "configure", "cib", "help", "history", "options", "ra", "status", "version", cobra.ShellCompRequestCmd, cobra.ShellCompNoDescRequestCmd}

func (a *App) draftInUse() string {
	if a.inUse == nil || *a.inUse == state.LiveDraft {
		return ""
	}
	return *a.inUse
}

// takeDraftFlag takes "-c NAME" from before the command. It is no global flag, so that
// commands can have a -c of their own.
func takeDraftFlag(a *App, root *cobra.Command, args []string) ([]string, error) {
	for i := 0; i < len(args) && strings.HasPrefix(args[i], "-"); i++ {
		flag, name, joined := strings.Cut(args[i], "=")
		if flag != "-c" && flag != "--draft" {
			if flag == "-f" || flag == "--file" && !joined || globalFlag(root.PersistentFlags(), args[i]) == 2 {
				i++
			}
			continue
		}
		end := i + 1
		if !joined && end < len(args) {
			name, end = args[end], end+1
		}
		if name == "" {
			return nil, exitf(ExitUsage, "%s needs the name of a draft (see: crm cib list)", flag)
		}
		a.inUse, a.Draft = &name, nil
		return slices.Concat(args[:i], args[end:], []string{}), nil
	}
	return args, nil
}

// execute runs a command line, on the draft that is in use if there is one.
func execute(ctx context.Context, a *App, root *cobra.Command, args []string) error {
	args, err := takeDraftFlag(a, root, joinWait(root, args))
	if err != nil {
		return err
	}
	root.SetArgs(append([]string{}, joinWait(root, args)...))
	root.PersistentPreRunE = func(cmd *cobra.Command, args []string) error {
		root.PersistentPreRun(cmd, args)
		if err := refuseOtherCIB(cmd); err != nil {
			return err
		}
		if err := refuseLocalCommand(a, cmd); err != nil {
			return err
		}
		return enterDraft(a, cmd)
	}
	hadCopy := a.Draft != nil
	if err := root.ExecuteContext(ctx); err != nil || hadCopy || a.Draft == nil || !a.Draft.Dirty || a.Draft.stored == nil {
		return err
	}
	return saveDraft(ctx, a)
}

// enterDraft gives a single configure command a working copy of the draft in use.
func enterDraft(a *App, cmd *cobra.Command) (err error) {
	path, name := append(strings.Fields(cmd.CommandPath()), ""), a.draftInUse()
	switch {
	case cmd.Flags().Changed("draft") && !cmd.HasParent():
		return exitf(ExitUsage, "write -c NAME as a word of its own, and once")
	case name == "":
	case !slices.Contains(besideDrafts, path[1]):
		return exitf(ExitUsage, "%s is about the live cluster, and the draft %s is in use: change that with 'crm configure', or leave it with 'cib use live'", cmd.CommandPath(), name)
	case path[1] == "configure" && !cmd.HasSubCommands() && a.Draft == nil:
		a.Draft, err = openWorkingCopy(cmd.Context(), a, name)
	}
	return err
}

// findDraft fails with ExitNoSuchObject if there is none of that name.
func findDraft(ctx context.Context, a *App, name string) (state.Draft, error) {
	drafts, err := a.API().Drafts(ctx)
	if err != nil {
		return state.Draft{}, err
	}
	var names []string
	for _, d := range drafts {
		if d.Name == name {
			return d, nil
		}
		names = append(names, d.Name)
	}
	if near := nearest.Name(name, names); near != "" {
		return state.Draft{}, exitf(ExitNoSuchObject, "there is no draft %s: did you mean %s?", name, near)
	}
	return state.Draft{}, exitf(ExitNoSuchObject, "there is no draft %s (see: crm cib list)", name)
}

// openWorkingCopy makes a working copy of a draft, or with "" of the configuration in force.
// A draft takes in what was committed since it was saved. If that conflicts, it keeps its old
// base, which has no version, and a commit names the conflicts.
func openWorkingCopy(ctx context.Context, a *App, name string) (*Draft, error) {
	var stored state.Draft
	if name != "" {
		var err error
		if stored, err = findDraft(ctx, a, name); err != nil {
			return nil, err
		}
	}
	live, err := a.API().Config(ctx)
	if err != nil {
		return nil, err
	}
	if name == "" {
		return &Draft{Base: live, Set: live.Set()}, nil
	}
	d := &Draft{Base: &api.Configuration{Documents: stored.Base}, Set: (&api.Configuration{Documents: stored.Documents}).Set()}
	d.Base.Version = -1
	if merged, conflicts := config.Rebase(d.Base.Set(), d.Set, live.Set()); len(conflicts) == 0 {
		d.Base, d.Set = live, merged
	} else {
		a.note("The draft %s and the configuration in force have both changed %s.", name, conflicts[0].Object)
	}
	d.stored = &storedDraft{name, stored.Revision, d.Set}
	return d, nil
}

func (d *Draft) text() state.DraftText {
	return state.DraftText{Base: d.Base.Documents, Documents: api.Documents(d.Set)}
}

// useDraft has the session, and its working copy if it has one, go over to a draft.
func useDraft(ctx context.Context, a *App, name string) error {
	if name == state.LiveDraft {
		name = ""
	}
	d, err := openWorkingCopy(ctx, a, name)
	if err != nil {
		return err
	}
	if a.inUse != nil {
		*a.inUse = name
	}
	if a.Draft != nil {
		*a.Draft = *d
	}
	return nil
}

// saveDraft writes the working copy into its draft. Changes that somebody else has saved there
// meanwhile stay.
func saveDraft(ctx context.Context, a *App) error {
	name := a.Draft.stored.name
	now, err := openWorkingCopy(ctx, a, name)
	if err != nil {
		return err
	}
	merged, err := merge(ctx, a, a.Draft.stored.set, a.Draft.Set, now.Set, "'refresh'")
	if err != nil {
		return err
	}
	now.Set = merged
	change, err := a.API().SetDraft(ctx, state.SetDraft{Name: name, Seen: now.stored.revision, DraftText: now.text()})
	if err != nil {
		return err
	}
	now.stored = &storedDraft{name, change.Index, merged}
	*a.Draft = *now
	return tellDraft(a, change)
}

// afterCommit makes the working copy that of the new version. A draft is rewritten too: with its
// old base, a second commit would bring back what others have removed since the first.
func afterCommit(ctx context.Context, a *App) error {
	stored := a.Draft.stored
	if stored == nil {
		return refreshDraft(ctx, a)
	}
	committed := api.Documents(a.Draft.Set)
	set := state.SetDraft{Name: stored.name, Seen: stored.revision, DraftText: state.DraftText{Base: committed, Documents: committed}}
	if _, err := a.API().SetDraft(ctx, set); err != nil {
		a.note("The changes are in force, but the draft still lists them (%v): check it with 'crm cib diff %s'.", err, stored.name)
	}
	return nil
}
