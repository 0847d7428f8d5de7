package daemon

import (
	"context"

	"github.com/holdfast-ha/holdfast/crm/alert"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/dispatch"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/trace"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// runAlerts sends alerts while this node leads.
func (d *Daemon) runAlerts(ctx context.Context) { d.dispatcher().Run(ctx) }

func (d *Daemon) dispatcher() dispatch.Dispatcher {
	return dispatch.Dispatcher{
		State: d.State, Changed: d.machine.entries.wait, Leading: func() bool { return d.member.View().Leading },
		Alerts: api.Alerts, Sender: d.sender, Told: api.NewTeller(d).Told,
		Note: func(ctx context.Context, a *state.Alerted) error {
			return d.proposeWithRetry(ctx, state.Command{By: d.name, Alerted: a})
		},
		News: &d.machine.news, Past: d.machine.past, Log: d.log, Lost: &d.lostAlerts,
	}
}

// TestAlerts sends a test to each recipient, from this node.
func (d *Daemon) TestAlerts(ctx context.Context, name string) []api.AlertTest {
	var out []api.AlertTest
	for _, t := range d.dispatcher().Test(ctx, name) {
		test := api.AlertTest{Alert: t.Alert.Name, Kind: t.Alert.Kind, Recipient: t.Whom, TookMS: t.Took.Milliseconds()}
		if t.Err != nil {
			test.Error = t.Err.Error()
		}
		out = append(out, test)
	}
	return out
}

func (d *Daemon) sender() (alert.Sender, trace.Origin) {
	view := d.member.View()
	number := func(node string) uint64 { return uint64(view.Named(node).ID) }
	return alert.Sender{Cluster: view.ClusterName, Node: d.name, Version: d.cfg.Version, Number: number, Secret: d.secret},
		trace.Origin{Cluster: view.ClusterName, ClusterID: view.ClusterID, Node: d.name, Version: d.cfg.Version}
}
