package dispatch

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/alert"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/trace"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// cluster is a log that all its dispatchers share.
type cluster struct {
	t      *testing.T
	alerts []config.Alert
	news   alert.Queue
	past   *history.Store

	mu      sync.Mutex
	state   *state.State
	changed chan struct{}
}

func newCluster(t *testing.T, alerts ...config.Alert) *cluster {
	past, err := history.Open(t.TempDir(), hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	return &cluster{t: t, alerts: alerts, past: past, state: state.New(), changed: make(chan struct{})}
}

func (c *cluster) now() (*state.State, <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state, c.changed
}

// entry applies a command, and gives its entry some events.
func (c *cluster) entry(cmd state.Command, events ...history.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	data, _ := cmd.Encode()
	c.state, _ = state.Apply(c.state, state.Entry{Index: c.state.Index + 1, Term: 1, Data: data})
	for i := range events {
		e := &events[i]
		e.Place, e.Part, e.At = history.Place{Term: 1, Index: c.state.Index}, i, time.Now()
		c.news.Add([]alert.Event{{Index: e.Index, At: e.At, Kind: alert.Node, Text: e.What}})
	}
	c.past.Note(events)
	close(c.changed)
	c.changed = make(chan struct{})
}

func (c *cluster) happen(events ...history.Event) { c.entry(state.Command{}, events...) }

// awaitNote returns when the log says that a recipient has got all that has happened.
func (c *cluster) awaitNote(name string) {
	key := recipients(c.alerts, name)[0].key
	for s, changed := c.now(); s.AlertedFor(key) < c.past.End().Index; s, changed = c.now() {
		<-changed
	}
}

func (c *cluster) dispatcher(node string) Dispatcher {
	return Dispatcher{
		State:   func() *state.State { s, _ := c.now(); return s },
		Changed: func() <-chan struct{} { _, changed := c.now(); return changed },
		Leading: func() bool { return true },
		Alerts:  func(*state.State) []config.Alert { return c.alerts },
		Sender: func() (alert.Sender, trace.Origin) {
			return alert.Sender{Cluster: "lab", Node: node, Secret: func(string) (string, error) { return "s3cret", nil }}, trace.Origin{Node: node}
		},
		Note: func(_ context.Context, a *state.Alerted) error { c.entry(state.Command{Alerted: a}); return nil },
		Told: func(e history.Event) history.Event { return e },
		News: &c.news, Past: c.past, Log: hclog.NewNullLogger(),
	}
}

// lead runs a leader until it is killed.
func (c *cluster) lead(node string) (kill func()) {
	ctx, cancel := context.WithCancel(c.t.Context())
	var running sync.WaitGroup
	running.Go(func() { c.dispatcher(node).Run(ctx) })
	kill = func() { cancel(); running.Wait() }
	c.t.Cleanup(kill)
	return kill
}

// receiver passes on each request as its path, its header Authorization and its body.
func receiver(t *testing.T, answer http.HandlerFunc) (url string, got chan string) {
	got = make(chan string, 100)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		got <- r.URL.Path + " " + r.Header.Get("Authorization") + " " + string(body)
		if answer != nil {
			answer(w, r)
		}
	}))
	t.Cleanup(s.Close)
	return s.URL, got
}

func expect(t *testing.T, got chan string, parts ...string) string {
	t.Helper()
	request := <-got
	for _, part := range parts {
		if !strings.Contains(request, part) {
			t.Fatalf("%s lacks %s", request, part)
		}
	}
	return request
}

func TestAHangingRecipientDelaysNobodyAndLosesNothing(t *testing.T) {
	hangs, late := receiver(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	works, got := receiver(t, nil)
	c := newCluster(t,
		config.Alert{Name: "dead", Kind: "webhook", URL: hangs, Meta: map[string]string{"timeout": "1h"}},
		config.Alert{Name: "well", Kind: "webhook", URL: works, Select: []string{"history"}},
	)
	kill := c.lead("n1")
	c.happen(history.Event{What: "first", Why: "a reason"})
	expect(t, late, `"text":"first"`)
	expect(t, got, `"kind":"history"`, `"text":"first: a reason"`, `"why":"a reason"`, `"cursor":"1.1.0"`, `"cluster":"lab"`)
	c.happen(history.Event{What: "second"})
	expect(t, got, `"text":"second"`)
	c.awaitNote("well")
	kill()
	c.lead("n2")
	c.happen(history.Event{What: "third"})
	expect(t, got, `"text":"third"`, `"sender":"n2"`)
	expect(t, late, `"text":"first"`, `"sender":"n2"`)
}

func TestTheNextLeaderSendsTheWholeTrace(t *testing.T) {
	url, got := receiver(t, nil)
	c := newCluster(t, config.Alert{
		Name: "otel", Kind: "otlp", URL: url + "/otlp/", Select: []string{"traces"}, Params: map[string]string{"Authorization": secretref.Ref("key")},
	}, config.Alert{Name: "logs", Kind: "otlp", URL: url, Select: []string{"logs"}})
	start := func(name string) history.Event {
		return history.Event{Kind: history.Resource, Task: "start", Resource: name, Ordered: time.Now()}
	}
	c.state.Pending["1.0"] = &state.Operation{} // something is in progress throughout
	c.happen(history.Event{Kind: history.Change, What: "asked"})
	c.happen(start("ip"))
	kill := c.lead("n1")
	expect(t, got, "/v1/logs", `"stringValue":"asked"`)
	c.awaitNote("logs")
	kill()
	c.alerts = c.alerts[:1]
	c.lead("n2")
	c.happen(start("web"))
	c.happen(history.Event{Kind: history.Change, What: "something else"})
	c.happen(start("other"))
	request := expect(t, got, "/otlp/v1/traces s3cret ", `"name":"asked"`, `"name":"start ip"`, `"name":"start web"`, `"stringValue":"n2"`)
	if strings.Contains(request, "other") {
		t.Errorf("the next episode is part of it: %s", request)
	}
}

func TestWhatACollectorRefusesIsTold(t *testing.T) {
	for want, answer := range map[string]struct {
		status int
		body   any
	}{
		"rejected part of the data: too old":                   {200, map[string]any{"partialSuccess": map[string]any{"rejectedSpans": "1", "errorMessage": "too old"}}},
		"400 Bad Request: wrong key":                           {400, map[string]any{"message": "wrong key s3cret"}},
		"the collector may not accept this type of telemetry;": {404, nil},
	} {
		url, got := receiver(t, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(answer.status)
			_ = json.NewEncoder(w).Encode(answer.body)
		})
		c := newCluster(t, config.Alert{Name: "otel", Kind: "otlp", URL: url, Params: map[string]string{"X-Team": "s3cret"}})
		sender, _ := c.dispatcher("n1").Sender()
		err := sender.Export(t.Context(), recipients(c.alerts, "")[0].call, alert.Traces, []byte("{}"))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") || len(got) != 1 {
			t.Errorf("after %d requests: %v; want %s", len(got), err, want)
		}
	}
}
