package cli

import (
	"context"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/policy"
)

// tellStillFailed names what stays stopped beside a change that has gone well, because it
// has failed before. An operator who corrects the one mistake that a group failed for sees
// it start only as far as the next member that gave up meanwhile.
func tellStillFailed(ctx context.Context, a *App, changes []config.Change) {
	st, err := a.API().Status(ctx)
	if err != nil {
		return // the change is made all the same
	}
	failed := map[string]bool{}
	for _, n := range st.Nodes {
		for _, f := range n.FailCounts {
			failed[f.Resource] = true
		}
	}
	var names []string
	var walk func(api.Resource)
	walk = func(r api.Resource) {
		if len(r.Children) == 0 && r.Role == policy.RoleStopped && !r.Disabled && r.Pending == "" && failed[r.ID] {
			names = append(names, r.ID)
		}
		for _, child := range r.Children {
			walk(child)
		}
	}
	for _, top := range st.Resources {
		inside := parts([]api.Resource{top}, []string{top.ID})
		for _, c := range changes {
			if inside[c.ID] {
				walk(top)
				break
			}
		}
	}
	if len(names) > 0 {
		a.note("note: %s stopped, because of earlier failures: 'crm resource cleanup %s' lets the cluster try again", stay(names), strings.Join(names, " "))
	}
}

func stay(names []string) string {
	if len(names) == 1 {
		return names[0] + " stays"
	}
	return strings.Join(names, ", ") + " stay"
}
