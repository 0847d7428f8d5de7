package daemon

import (
	"context"

	"github.com/holdfast-ha/holdfast/crm/alert"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/dispatch"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/trace"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// alertService sends alerts to their recipients.
type alertService struct {
	local.Node
	news             *alert.Queue
	past             *history.Store
	version          string
	secret           secretReader
	proposeWithRetry local.ProposeFunc
	newTeller        func() *api.Teller

	lostAlerts dispatch.Losses
}

// run sends alerts while this node leads.
func (s *alertService) run(ctx context.Context) { s.dispatcher().Run(ctx) }

func (s *alertService) dispatcher() dispatch.Dispatcher {
	return dispatch.Dispatcher{
		State: s.Machine.State, Changed: s.Machine.Applied, Leading: func() bool { return s.View().Leading },
		Alerts: api.Alerts, Sender: s.sender, Told: s.newTeller().Told,
		Note: func(ctx context.Context, a *state.Alerted) error {
			return s.proposeWithRetry(ctx, state.Command{By: s.Name, Alerted: a})
		},
		News: s.news, Past: s.past, Log: s.Log, Lost: &s.lostAlerts,
	}
}

// TestAlerts sends a test to each recipient, from this node.
func (d *Daemon) TestAlerts(ctx context.Context, name string) []api.AlertTest {
	var out []api.AlertTest
	for _, t := range d.alerts.dispatcher().Test(ctx, name) {
		test := api.AlertTest{Alert: t.Alert.Name, Kind: t.Alert.Kind, Recipient: t.Whom, TookMS: t.Took.Milliseconds()}
		if t.Err != nil {
			test.Error = t.Err.Error()
		}
		out = append(out, test)
	}
	return out
}

func (s *alertService) sender() (alert.Sender, trace.Origin) {
	view := s.View()
	number := func(node string) uint64 { return uint64(view.Named(node).ID) }
	return alert.Sender{Cluster: view.ClusterName, Node: s.Name, Version: s.version, Number: number, Secret: s.secret},
		trace.Origin{Cluster: view.ClusterName, ClusterID: view.ClusterID, Node: s.Name, Version: s.version}
}
