package configure

import (
	"context"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/policy"
)

// Outline is the configuration for a command that only reads, and needs no parameter. Who may only look gets
// no text, so it is taken from the state, with the values of all parameters hidden.
func Outline(ctx context.Context, a *console.App) (*policy.Config, error) {
	if readsText(ctx, a) {
		return PresentPolicy(ctx, a)
	}
	st, err := a.API().StateAsAllowed(ctx)
	if err != nil {
		return nil, err
	}
	return st.Config.Policy, nil
}

// PresentPolicy is the working copy, or the configuration in force, with its parameters.
func PresentPolicy(ctx context.Context, a *console.App) (*policy.Config, error) {
	d, err := PresentDecoded(ctx, a)
	if err != nil {
		return nil, err
	}
	return d.Policy, nil
}

// readsText says whether the caller may read the documents. It asks first, as a refusal would stand in the audit.
func readsText(ctx context.Context, a *console.App) bool {
	if a.Draft != nil {
		return true
	}
	me, err := a.API().Whoami(ctx)
	return err != nil || me.Has(api.RoleConfigure) // the command's own request reports the error
}

// ConstraintsOn lists those that apply to a resource: as they are written, or for who may only look, written anew.
func ConstraintsOn(ctx context.Context, a *console.App, name string) ([]ShownBlock, error) {
	if readsText(ctx, a) {
		set, err := PresentSet(ctx, a)
		if err != nil {
			return nil, err
		}
		blocks, err := SelectBlocks(ctx, a, set, "related:"+name, nil)
		return slices.DeleteFunc(blocks, func(b ShownBlock) bool { return b.Key == name }), err
	}
	c, err := Outline(ctx, a)
	if err != nil {
		return nil, err
	}
	ids, err := constraintsOn(c, name)
	return slices.DeleteFunc(blocksOf(config.Set{}, &config.Decoded{Policy: c}), func(b ShownBlock) bool { return !slices.Contains(ids, b.Key) }), err
}
