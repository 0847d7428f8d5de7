package configure

import (
	"context"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/secretive"
)

// merge puts my changes of base on top of theirs. It shows what both have changed, and then
// fails without -F. drop is the command that gives my changes up.
func merge(ctx context.Context, a *console.App, base, mine, theirs config.Set, drop string) (config.Set, error) {
	merged, conflicts := config.Rebase(base, mine, theirs)
	if len(conflicts) == 0 {
		return merged, nil
	}
	for _, c := range conflicts {
		a.Note("%s in %s was changed both by you and by another commit", c.Object, c.Document)
	}
	if err := showSides(ctx, a, base, mine, theirs); err != nil {
		return merged, err
	}
	if a.Force {
		for _, c := range conflicts {
			a.Note("Your change to %s is discarded: the version that was committed first is kept.", c.Object)
		}
		return merged, nil
	}
	return merged, exit.Refuse(exit.Stale, clicodes.EditConflict, "another commit also changed %s: %s discards all of your changes; 'commit -F' discards only those that conflict", plain.Count(len(conflicts), "object"), drop)
}

// showSides shows what each side has made of the objects that both have changed. It shows
// differences and not the texts, which hold passwords.
func showSides(ctx context.Context, a *console.App, base, mine, theirs config.Set) error {
	var versions []*config.Decoded
	for _, set := range []config.Set{base, mine, theirs} {
		d, err := decode(ctx, a, set)
		if err != nil {
			return err
		}
		versions = append(versions, d)
	}
	sides := [2][]config.Change{config.Diff(versions[0], versions[1]), config.Diff(versions[0], versions[2])}
	for i, title := range []string{"mine", "theirs"} {
		var both []config.Change
		for _, c := range sides[i] {
			if slices.ContainsFunc(sides[1-i], func(o config.Change) bool { return o.Kind == c.Kind && o.ID == c.ID }) {
				hideDeclared(ctx, a, c, versions)
				both = append(both, c)
			}
		}
		if len(both) > 0 {
			a.Note("%s:\n%s", title, strings.TrimRight(config.DiffText(both), "\n"))
		}
	}
	return nil
}

// hideDeclared hides the parameters that the metadata of a resource's agent calls secret, and
// all of them if there is no metadata.
func hideDeclared(ctx context.Context, a *console.App, c config.Change, versions []*config.Decoded) {
	for _, d := range versions {
		r := state.FindResource(d.Policy, c.ID)
		if r == nil {
			continue
		}
		agent := slices.DeleteFunc([]string{r.Class, r.Provider, r.Type}, func(s string) bool { return s == "" })
		meta, err := a.API().Agent(ctx, strings.Join(agent, ":"))
		for i := range c.Arguments {
			arg := &c.Arguments[i]
			name, isParam := strings.CutPrefix(arg.Name, "params.")
			if isParam && (err != nil || meta.Parameter(name) != nil && meta.Parameter(name).Secret) {
				arg.Old, arg.New = secretive.Hidden, secretive.Hidden
			}
		}
	}
}
