package cli

import (
	"context"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// withTags runs a command on resources. If a name is unknown, it runs it again with each tag
// replaced by its resources. do must check all names before it changes anything.
func withTags(ctx context.Context, a *App, names []string, do func(names []string) error) error {
	err := do(names)
	if code, _ := outcome(err); code != ExitNoSuchObject {
		return err
	}
	st, unreadable := a.API().StateAsAllowed(ctx)
	if unreadable != nil {
		return err
	}
	tagged := state.ExpandTags(st.Config.Policy, names)
	if slices.Equal(tagged, names) {
		return err
	}
	return do(tagged)
}
