package jobops

import (
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/nearest"
)

// noJob is the error for a name that no job has.
func noJob(st *state.State, name string) error {
	hint := ""
	if near := nearest.Name(name, mapkeys.Sorted(st.Jobs.Jobs)); near != "" {
		hint = ": did you mean " + near + "?"
	}
	return backend.Unknown(finding.Finding{}, "there is no job %.80s%s", name, hint)
}
