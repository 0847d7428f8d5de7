package sitecmd

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// follow reports progress until the new primary site serves. The daemons do not depend on it.
func follow(ctx context.Context, app *console.App, change *apitypes.SiteChange) error {
	began, limit, told := time.Now(), cmp.Or(time.Duration(app.Wait), 2*time.Minute), ""
	for sleep.For(ctx, 100*time.Millisecond) == nil {
		s, err := observe(ctx, app, change)
		if err != nil {
			app.Note("the change continues in the background: see 'crm site status'")
			return err
		}
		from, to := s.Local, s.Other
		if s.Error != "" { // its last answer may be older than the change
			to = apitypes.SiteReport{}
		}
		if from.Name == change.To {
			from, to = to, from
		}
		switch {
		case to.Serving:
			return app.Show(change, func() string {
				return fmt.Sprintf("site %s is the primary site; done in %.1fs\n", change.To, time.Since(began).Seconds())
			})
		case from.Role == protocol.Primary && to.Role != protocol.Primary:
			return exit.Errorf(exit.Failure, "site %s remains the primary site: it took over, a demotion failed, or site %s did not catch up; see 'crm history' at both sites", from.Name, change.To)
		case time.Since(began) > limit:
			return apitypes.Errorf(apitypes.Timeout, "site %s is not serving after %s, but the change continues: see 'crm site status'", change.To, limit)
		}
		if why := waitsFor(s); why != told && why != "" {
			told = why
			app.Note("  %s", why)
		}
	}
	return exit.Errorf(exit.Failure, "interrupted: the change was accepted and continues; see 'crm site status'")
}

// observe does not wait for a site that is off.
func observe(ctx context.Context, app *console.App, change *apitypes.SiteChange) (*apitypes.Sites, error) {
	if change.Silent == "" {
		return app.API().Sites(ctx, false)
	}
	local, err := app.API().SiteReport(ctx)
	if err != nil {
		return nil, err
	}
	return &apitypes.Sites{Local: *local}, nil
}

// waitsFor says what the sites are waiting for, or is "".
func waitsFor(s *apitypes.Sites) string {
	if s.Error != "" {
		return fmt.Sprintf("cannot query site %s: %s", s.Other.Name, s.Error)
	}
	for _, pair := range [][2]apitypes.SiteReport{{s.Local, s.Other}, {s.Other, s.Local}} {
		switch one, other := pair[0], pair[1]; {
		case one.Role == protocol.Releasing && len(one.Active) > 0:
			return fmt.Sprintf("waiting for site %s to release the ticket: %s", one.Name, one.Active[0])
		case one.Role == protocol.Unconfirmed && other.Role == protocol.Standby && (one.Starting || other.Starting):
			return "waiting for the servers at both sites to report their positions"
		case one.Role == protocol.Unconfirmed && other.Role == protocol.Standby && one.Behind, one.Vacant && one.Behind:
			return fmt.Sprintf("waiting for an operator, because site %s has newer data: see 'crm explain %s'", other.Name, protocol.NewerData)
		case one.Role == protocol.Released && other.Role == protocol.Standby:
			return fmt.Sprintf("waiting for site %s to replay the last WAL", other.Name)
		case one.Role == protocol.Primary && !one.Serving && one.Obstacle != "":
			return fmt.Sprintf("waiting for site %s: %s", one.Name, one.Obstacle)
		case one.Role == protocol.Primary && !one.Serving:
			return fmt.Sprintf("waiting for site %s to promote and start its resources", one.Name)
		}
	}
	return ""
}
