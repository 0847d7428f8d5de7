package daemon

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/alert"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// maxAlertAge is the age beyond which an event is no longer sent. Events grow that old only while
// the cluster has no controller.
const maxAlertAge = 10 * time.Minute

// runAlerts sends alerts on the leader. It records its progress in the log, so that the next
// leader continues from there.
func (d *Daemon) runAlerts(ctx context.Context) {
	done := uint64(0)
	var alerts []config.Alert
	var read *policy.Config // the configuration from which the recipients were read
	for {
		changed := d.machine.changes.wait()
		if s := d.machine.State(); d.member.View().Leading {
			done = max(done, s.Alerted)
			if events := d.machine.news.After(done); len(events) > 0 {
				done = events[len(events)-1].Index
				if read != s.Config.Policy { // scanning thousands of resources for each event would be too slow
					read, alerts = s.Config.Policy, api.Alerts(s)
				}
				d.sendToAll(ctx, alerts, events)
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// sendToAll sends events to all their recipients concurrently, and records the progress.
func (d *Daemon) sendToAll(ctx context.Context, alerts []config.Alert, events []alert.Event) {
	var all sync.WaitGroup
	told := false
	for _, a := range alerts {
		var wanted []alert.Event
		for _, e := range events {
			if alert.Wants(a, e) && time.Since(e.At) < maxAlertAge {
				wanted = append(wanted, e)
			}
		}
		if len(wanted) == 0 {
			continue
		}
		for _, c := range alert.Calls(a) {
			told = true
			all.Go(func() { d.sendToOne(ctx, c, wanted) })
		}
	}
	all.Wait()
	if !told || ctx.Err() != nil {
		return
	}
	note := state.Command{By: d.name, Alerted: &state.Alerted{Index: events[len(events)-1].Index}}
	if err := d.proposeWithRetry(ctx, note); err != nil && ctx.Err() == nil {
		d.log.Warn("alerts were sent, but not noted: another leader may send them again", "error", err)
	}
}

// sendToOne sends events to one recipient, in order. If the recipient does not answer, the
// remaining events are skipped so that no backlog builds up.
func (d *Daemon) sendToOne(ctx context.Context, c alert.Call, events []alert.Event) {
	sender := d.sender()
	for i, e := range events {
		if err := sender.Send(ctx, c, e); err != nil && ctx.Err() == nil {
			d.log.Error("an alert was not sent", "alert", c.Alert.Name, "to", sender.Whom(c), "events", len(events)-i, "first", e.Text, "error", err)
			return
		}
	}
}

// TestAlerts sends a test to each recipient, from this node.
func (d *Daemon) TestAlerts(ctx context.Context, name string) []api.AlertTest {
	var calls []alert.Call
	for _, a := range api.Alerts(d.machine.State()) {
		if name == "" || a.Name == name {
			calls = append(calls, alert.Calls(a)...)
		}
	}
	out := make([]api.AlertTest, len(calls))
	var all sync.WaitGroup
	for i, c := range calls {
		all.Go(func() {
			begun, sender := time.Now(), d.sender()
			err := sender.Try(ctx, c, alert.Event{
				At: begun, Kind: alert.Node, Node: d.name, State: "member", Text: "this is a test of the alert " + c.Alert.Name,
			})
			out[i] = api.AlertTest{Alert: c.Alert.Name, Kind: c.Alert.Kind, Recipient: sender.Whom(c), TookMS: time.Since(begun).Milliseconds()}
			if err != nil {
				out[i].Error = err.Error()
			}
		})
	}
	all.Wait()
	return out
}

func (d *Daemon) sender() alert.Sender {
	view := d.member.View()
	number := func(node string) uint64 { return uint64(view.Named(node).ID) }
	return alert.Sender{Cluster: view.ClusterName, Node: d.name, Version: d.cfg.Version, Number: number, Secret: d.secret}
}
