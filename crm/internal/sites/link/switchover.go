package link

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// maxLag is the WAL that a standby site can be expected to receive and replay in about a second.
const maxLag = 16 << 20

func refuse(code finding.Code, format string, args ...any) error {
	return apitypes.Refuse(apitypes.Unsafe, finding.New(code, finding.Refuse, format, args...))
}

// Switchover implements [backend.Sites]. A standby site passes the request to the primary site.
func (l *Link) Switchover(ctx context.Context, by string, req apitypes.SwitchoverRequest, dry bool, judge backend.StepJudge) (*apitypes.SiteChange, error) {
	v, err := l.observe(ctx, apitypes.SiteQuestion{Precheck: true})
	if err != nil {
		return nil, err
	}
	from, to := v.Local, v.Other
	if req.To == from.Name || req.To == "" && v.receives() {
		from, to = to, from
	}
	switch req.To = cmp.Or(req.To, to.Name); {
	case req.To != to.Name:
		return nil, apitypes.Errorf(apitypes.NoSuch, "there is no site %.60q: the sites are %s and %s", req.To, from.Name, to.Name)
	case v.silence != nil:
		return nil, refuse(protocol.NotReady, "cannot query site %s: %s", v.Other.Name, v.Error)
	case to.Role == protocol.Primary, from.Role.Switching() && to.Role == protocol.Standby:
		l.hurry()
		return &apitypes.SiteChange{To: to.Name}, nil
	case from.Name != v.Local.Name:
		c, err := l.remote(v.state.Config.Cluster.Site, int(l.preferred.Load()))
		if err != nil {
			return nil, err
		}
		return c.SiteSwitchover(ctx, req, dry)
	}
	next, err := v.release(req.Force)
	if err == nil {
		err = judge(v.state, v.stepTo(next))
	}
	if err == nil && !dry {
		err = l.propose(ctx, by, v.stepTo(next))
		l.hurry()
	}
	return &apitypes.SiteChange{To: to.Name, Changed: true, Effects: slices.Concat(v.Local.Active, v.Other.Warnings)}, err
}

// receives reports whether this site is the target of the switchover in progress, or else of the next one.
func (v *view) receives() bool { return v.Other.Role.Switching() || v.Local.Role == protocol.Standby }

// release returns the first record of a switchover, unless the switchover is unlikely to finish quickly.
func (v *view) release(force bool) (protocol.Record, error) {
	me, other := v.Local, v.Other
	next, possible := protocol.Release(me.Site, other.Site)
	switch {
	case !possible:
		return next, refuse(protocol.NotReady, "site %s is %s in epoch %d, and site %s is %s in epoch %d: see 'crm site status'", me.Name, me.Role, me.Epoch, other.Name, other.Role, other.Epoch)
	case other.Drill != "":
		return next, refuse(protocol.InDrill, "site %s is in a drill: run 'crm site drill end' there", other.Name)
	case !v.sameDatabases():
		return next, refuse(protocol.NotReady, "different databases depend on ticket %s at the two sites: use the same resource names and ticket constraints", v.Ticket)
	case me.Obstacle != "":
		return next, refuse(protocol.NotReady, "site %s cannot release the ticket: %s", me.Name, me.Obstacle)
	case other.Obstacle != "":
		return next, refuse(protocol.NotReady, "site %s cannot become the primary site: %s", other.Name, other.Obstacle)
	}
	for _, name := range mapkeys.Sorted(me.Databases) {
		if lag := v.Lag(name); lag == nil {
			return next, refuse(protocol.NotReady, "site %s is not streaming %s from a primary: see 'crm status' at both sites", other.Name, name)
		} else if lag.Bytes > maxLag && !force {
			return next, apitypes.Refuse(apitypes.Unsafe, finding.New(protocol.NotReady, finding.NeedsForce, "%s lags by %s at site %s: try again when it has caught up", name, lag, other.Name))
		}
	}
	if name := v.runsNowhere(next); name != "" && !force {
		return next, apitypes.Refuse(apitypes.Unsafe, finding.New(protocol.NotReady, finding.NeedsForce, "%s would stop at site %s, but not start at site %s: run 'crm explain %[1]s' there", name, me.Name, other.Name))
	}
	return next, nil
}

// runsNowhere names a resource that a release stops here and that the other site would not start, or is "".
func (v *view) runsNowhere(release protocol.Record) string {
	before := v.stopped(v.state)
	for _, name := range v.stopped(v.world.With(v.state, state.Command{SetSite: v.stepTo(release)})) {
		if !slices.Contains(before, name) && slices.Contains(v.Other.Stopped, name) {
			return name
		}
	}
	return ""
}

// stopped lists the primitives that would not run in a state.
func (v *view) stopped(st *state.State) (names []string) {
	placed := lookup.ByResource(v.world.Placement(st))
	state.EachResource(st.Config.Policy, func(r *policy.Resource) {
		if r.Kind == policy.Primitive && !slices.ContainsFunc(placed[r.ID], lookup.Active) {
			names = append(names, r.ID)
		}
	})
	return names
}

// precheck adds to a standby site's report what would go wrong if it became the primary site.
func (v *view) precheck() {
	r := &v.Local
	r.Obstacle, r.Stopped = v.unpromotable(v.keepsUp), v.stopped(v.asPrimary(v.keepsUp))
	for _, name := range mapkeys.Sorted(r.Databases) {
		for _, s := range r.Databases[name].Servers {
			if why := lookup.DegradedOn(v.state, name, s.Node); why != "" {
				r.Warnings = append(r.Warnings, fmt.Sprintf("warning: %s is degraded on %s: %s", name, s.Node, why))
			}
		}
	}
}
