package callback

import (
	"context"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func (p *pcsCall) enable(ctx context.Context) error {
	if err := p.changeBy(ctx, slices.Concat([]string{"resource", "start"}, p.words)...); err != nil {
		return err
	}
	return p.checkReached(ctx, true)
}

// checkReached fails after --wait unless the named resources run, or are stopped. crm's own wait
// ends well when the cluster has nothing left to do, as with an unmanaged resource.
func (p *pcsCall) checkReached(ctx context.Context, running bool) error {
	if !p.has("wait") {
		return nil
	}
	st, err := p.daemon.Status(ctx)
	if err != nil {
		return err
	}
	for _, name := range p.tagged(ctx, st) {
		r, err := resourceOf(st, name)
		if err != nil {
			return err
		}
		if err := inWantedState(st.Placement, r, running); err != nil {
			return err
		}
	}
	return nil
}

// inWantedState says why a resource is not in the wanted state, or nil. It is stopped if no part of it
// is active. It runs if some part is, and so is every member that is not disabled.
func inWantedState(places []policy.Placement, r *policy.Resource, running bool) error {
	parts, active := state.Descendants(r), map[string]bool{}
	for _, p := range places {
		if name := state.BaseName(p.Resource); parts[name] && p.Role != policy.RoleStopped {
			if !running {
				return fmt.Errorf("resource '%s' is running on node '%s'", name, p.Node)
			}
			active[name] = active[name] || !p.Failed
		}
	}
	if !running {
		return nil
	}
	missing := ""
	if len(active) == 0 {
		missing = r.ID
	}
	for _, p := range places {
		if name := state.BaseName(p.Resource); missing == "" && parts[name] && !active[name] && !p.Disabled {
			missing = name
		}
	}
	if missing != "" {
		return fmt.Errorf("resource '%s' is not running on any node: 'crm explain %s' says why", missing, missing)
	}
	return nil
}
