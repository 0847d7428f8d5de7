package dashboard

import (
	"context"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// lacking is what the API would answer a viewer who may not carry an action out, and else "".
func (d *Dashboard) lacking(ctx context.Context, a action) string {
	var err error
	if a.changesText() {
		var candidate api.Candidate
		if candidate, err = a.candidate(ctx, d.client); err == nil {
			_, err = d.permits.Commit(ctx, candidate)
		}
	} else {
		_, err = a.run(ctx, d.permits, false)
	}
	if err == nil || apiError(err).Kind != api.Privilege {
		return ""
	}
	return apiError(err).Message
}

// offers are the actions on the page of a node or a resource.
type offers struct {
	Actions []button // that the viewer may carry out
	Plans   []button // of which the viewer may only see the plan
}

func (d *Dashboard) offer(ctx context.Context, actions []action) offers {
	var o offers
	for _, a := range actions {
		if d.lacking(ctx, a) == "" {
			o.Actions = append(o.Actions, a.button())
		} else {
			o.Plans = append(o.Plans, a.button())
		}
	}
	return o
}
