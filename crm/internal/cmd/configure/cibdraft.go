package configure

import (
	"context"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/nearest"
)

// findDraft fails with ExitNoSuchObject if there is none of that name.
func findDraft(ctx context.Context, a *console.App, name string) (state.Draft, error) {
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
		return state.Draft{}, exit.Errorf(exit.NoSuchObject, "there is no draft %s: did you mean %s?", name, near)
	}
	return state.Draft{}, exit.Errorf(exit.NoSuchObject, "there is no draft %s (see: crm cib list)", name)
}

// OpenWorkingCopy makes a working copy of a draft, or with "" of the configuration in force.
// A draft takes in what was committed since it was saved. If that conflicts, it keeps its old
// base, which has no version, and a commit names the conflicts.
func OpenWorkingCopy(ctx context.Context, a *console.App, name string) (*console.Draft, error) {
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
		return &console.Draft{Base: live, Set: live.Set()}, nil
	}
	d := &console.Draft{Base: &api.Configuration{Documents: stored.Base}, Set: (&api.Configuration{Documents: stored.Documents}).Set()}
	d.Base.Version = -1
	if merged, conflicts := config.Rebase(d.Base.Set(), d.Set, live.Set()); len(conflicts) == 0 {
		d.Base, d.Set = live, merged
	} else {
		a.Note("The draft %s and the active configuration have both changed %s.", name, conflicts[0].Object)
	}
	d.Stored = &console.StoredDraft{Name: name, Revision: stored.Revision, Set: d.Set}
	return d, nil
}

// useDraft has the session, and its working copy if it has one, go over to a draft.
func useDraft(ctx context.Context, a *console.App, name string) error {
	if name == state.LiveDraft {
		name = ""
	}
	d, err := OpenWorkingCopy(ctx, a, name)
	if err != nil {
		return err
	}
	if a.InUse != nil {
		*a.InUse = name
	}
	if a.Draft != nil {
		*a.Draft = *d
	}
	return nil
}

// SaveDraft writes the working copy into its draft. Changes that somebody else has saved there
// meanwhile stay.
func SaveDraft(ctx context.Context, a *console.App) error {
	name := a.Draft.Stored.Name
	now, err := OpenWorkingCopy(ctx, a, name)
	if err != nil {
		return err
	}
	merged, err := merge(ctx, a, a.Draft.Stored.Set, a.Draft.Set, now.Set, "'refresh'")
	if err != nil {
		return err
	}
	now.Set = merged
	change, err := a.API().SetDraft(ctx, state.SetDraft{Name: name, Seen: now.Stored.Revision, DraftText: now.Text()})
	if err != nil {
		return err
	}
	now.Stored = &console.StoredDraft{Name: name, Revision: change.Index, Set: merged}
	*a.Draft = *now
	return a.ShowChange(change, nil)
}

// afterCommit makes the working copy that of the new version. A draft is rewritten too: with its
// old base, a second commit would bring back what others have removed since the first.
func afterCommit(ctx context.Context, a *console.App) error {
	stored := a.Draft.Stored
	if stored == nil {
		return refreshDraft(ctx, a)
	}
	committed := api.Documents(a.Draft.Set)
	set := state.SetDraft{Name: stored.Name, Seen: stored.Revision, DraftText: state.DraftText{Base: committed, Documents: committed}}
	if _, err := a.API().SetDraft(ctx, set); err != nil {
		a.Note("The changes were applied, but the draft still lists them (%v): check it with 'crm cib diff %s'.", err, stored.Name)
	}
	return nil
}
