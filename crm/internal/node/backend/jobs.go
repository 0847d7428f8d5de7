package backend

import (
	"context"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/nearest"
)

// WithOutput is a backend whose nodes keep the output of attempts.
type WithOutput interface {
	// RunOutput asks a member, which may be this node, for the output from an offset on.
	RunOutput(ctx context.Context, node, job string, token uint64, offset int64) (*apitypes.RunOutput, error)
}

// NoJob is the error for a name that no job has.
func NoJob(st *state.State, name string) error {
	hint := ""
	if near := nearest.Name(name, mapkeys.Sorted(st.Jobs.Jobs)); near != "" {
		hint = ": did you mean " + near + "?"
	}
	return Unknown(finding.Finding{}, "there is no job %.80s%s", name, hint)
}
