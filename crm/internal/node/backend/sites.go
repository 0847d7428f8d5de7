package backend

import (
	"context"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// Sites connects this cluster to the other site. by is the author of a change.
type Sites interface {
	// Last returns the latest observation, or nil. It never blocks.
	Last() *apitypes.Sites
	// Status asks the other site.
	Status(ctx context.Context) (*apitypes.Sites, error)
	// Report describes only this site.
	Report(ctx context.Context) (*apitypes.SiteReport, error)
	// Servers returns the progress of the databases on this node.
	Servers() apitypes.SiteServers
	// Answer returns this site's report to the other site.
	Answer(ctx context.Context, by string, q apitypes.SiteQuestion) (*apitypes.SiteReport, error)
	// Switchover begins a switchover, which the daemons then finish.
	Switchover(ctx context.Context, by string, req apitypes.SwitchoverRequest, dry bool, judge StepJudge) (*apitypes.SiteChange, error)
	// Takeover grants the ticket to this site.
	Takeover(ctx context.Context, by string, req apitypes.TakeoverRequest, dry bool) (*apitypes.SiteChange, error)
	// Drill starts a drill, or begins to end it.
	Drill(ctx context.Context, by string, req apitypes.DrillRequest, dry bool) (*apitypes.DrillChange, error)
}

// StepJudge returns an error if a rule refuses a step of the protocol between the sites.
type StepJudge func(from *state.State, step *state.SetSite) error

// NoSite is the error of a cluster that has no second site.
func NoSite() error {
	return apitypes.Errorf(apitypes.NotApplicable, "the configuration has no site block: see \"Two sites\" in the manual")
}
