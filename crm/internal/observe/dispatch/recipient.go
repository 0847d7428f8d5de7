package dispatch

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/alert"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/trace"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// wants is what a recipient is sent.
type wants string

const (
	wantsAlerts  wants = "alerts"
	wantsHistory wants = wants(alert.History)
	wantsTraces  wants = wants(alert.Traces)
	wantsLogs    wants = wants(alert.Logs)
)

// recipient is one address with one kind of data.
type recipient struct {
	key   string // names it in the log, where its address must not stand
	call  alert.Call
	wants wants
}

// recipients lists those of all alerts, or of the one with a name.
func recipients(alerts []config.Alert, name string) []recipient {
	var out []recipient
	taken := map[string]int{}
	for _, a := range alerts {
		if name != "" && a.Name != name {
			continue
		}
		for _, c := range alert.Calls(a) {
			for _, w := range wanted(a) {
				sum := sha256.Sum256([]byte(c.Recipient))
				key := fmt.Sprintf("%s %s %x", a.Name, w, sum[:3])
				taken[key]++ // a script may be called twice with one value
				out = append(out, recipient{key: fmt.Sprintf("%s %d", key, taken[key]), call: c, wants: w})
			}
		}
	}
	return out
}

func wanted(a config.Alert) []wants {
	if len(a.Select) == 0 && a.Kind == "otlp" {
		return []wants{wantsTraces}
	}
	optional := []wants{wantsHistory, wantsTraces, wantsLogs}
	out := lists.Filter(optional, func(w wants) bool { return slices.Contains(a.Select, string(w)) })
	if len(out) == 0 || slices.ContainsFunc(a.Select, func(s string) bool { return !slices.Contains(out, wants(s)) }) {
		out = append(out, wantsAlerts)
	}
	return out
}

// sendEvent posts an event of the history with the fields that every webhook gets.
func (d Dispatcher) sendEvent(ctx context.Context, to recipient, e history.Event) error {
	sender, _ := d.Sender()
	return sender.Send(ctx, to.call, asAlert(d.Told(e)))
}

func asAlert(e history.Event) alert.Event {
	out := alert.Event{
		Index: e.Index, At: e.At, Kind: alert.History, Node: e.Node, Text: e.Text(), Task: e.Task, Resource: e.Resource,
		Took: time.Duration(e.TookMS) * time.Millisecond, History: &e,
	}
	if e.Index > 0 {
		out.Cursor = e.Cursor().String()
	}
	if e.Failed {
		out.RC = 1
	}
	return out
}

func (d Dispatcher) told(events []history.Event) []history.Event {
	out := make([]history.Event, len(events))
	for i, e := range events {
		out[i] = d.Told(e)
	}
	return out
}

func (d Dispatcher) sendLogs(ctx context.Context, to recipient, events []history.Event) error {
	sender, origin := d.Sender()
	body, err := trace.Logs(origin, d.told(events))
	if err != nil {
		return err
	}
	return sender.Export(ctx, to.call, alert.Logs, body)
}

func (d Dispatcher) sendTrace(ctx context.Context, to recipient, ep trace.Episode) error {
	sender, origin := d.Sender()
	body, err := trace.Traces(origin, d.told(ep))
	if err != nil {
		return err
	}
	return sender.Export(ctx, to.call, alert.Traces, body)
}

// Trial is what came of a test message.
type Trial struct {
	Alert config.Alert
	Whom  string
	Took  time.Duration
	Err   error
}

// Test sends a test from this node to each recipient of all alerts, or of the one with a name.
func (d Dispatcher) Test(ctx context.Context, name string) []Trial {
	all := recipients(d.Alerts(d.State()), name)
	out := make([]Trial, len(all))
	var work sync.WaitGroup
	for i, to := range all {
		work.Go(func() {
			begun := time.Now()
			sender, origin := d.Sender()
			err := try(ctx, sender, origin, to, begun)
			if d.Lost != nil && err == nil {
				d.Lost.note(to, false, begun)
			}
			out[i] = Trial{Alert: to.call.Alert, Whom: sender.Whom(to.call), Took: time.Since(begun), Err: err}
			if to.call.Alert.Kind == "otlp" {
				out[i].Whom += " (" + string(to.wants) + ")"
			}
		})
	}
	work.Wait()
	return out
}

func try(ctx context.Context, sender alert.Sender, origin trace.Origin, to recipient, now time.Time) error {
	text := "this is a test of the alert " + to.call.Alert.Name
	e := history.Event{At: now.UTC(), Kind: history.Node, By: sender.Node, Node: sender.Node, What: text}
	var body []byte
	var err error
	switch to.wants {
	case wantsAlerts:
		return sender.Try(ctx, to.call, alert.Event{At: now, Kind: alert.Node, Node: sender.Node, State: "member", Text: text})
	case wantsHistory:
		return sender.Try(ctx, to.call, asAlert(e))
	case wantsLogs:
		body, err = trace.Logs(origin, []history.Event{e})
	case wantsTraces:
		body, err = trace.Traces(origin, trace.Episode{e})
	}
	if err != nil {
		return err
	}
	return sender.TryExport(ctx, to.call, alert.Signal(to.wants), body)
}
