package api

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/alert"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// recording is a fake that keeps a history, has virtual servers, and whose nodes answer tests of fencing.
type recording struct {
	*fakeDaemon
	past *history.Store
}

func (r *recording) Past() *history.Store { return r.past }

func (r *recording) Agents() AgentSource { return r }

func (r *recording) AgentNames(ctx context.Context) []string {
	return append(r.fakeDaemon.AgentNames(ctx), "holdfast:virtual_server")
}

func (r *recording) AgentMetadata(ctx context.Context, spec agents.Spec) (*agents.Metadata, error) {
	if spec.Type == state.VirtualServerType {
		return new(balance.Agent).Metadata(ctx, spec)
	}
	return r.fakeDaemon.AgentMetadata(ctx, spec)
}

func newRecording(t *testing.T, nodes ...string) *recording {
	t.Helper()
	past, err := history.Open(t.TempDir(), hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	r := &recording{newFakeDaemon(t), past}
	r.applied = func(before *state.State, out state.Outcome) {
		past.Note(history.Entry(before, r.state, out.Command, alert.Between(before, r.state)))
		if out.Command != nil && out.Command.TestFencing != nil {
			test := r.state.FenceTests[len(r.state.FenceTests)-1]
			for _, node := range test.Asked {
				r.apply(state.Command{FenceTested: &state.FenceTested{ID: test.ID, Node: node}})
			}
		}
	}
	for i, name := range nodes {
		r.must(t, state.Command{By: name, Join: &state.Join{Node: name, Boot: uint64(i + 1), Incarnation: 1}})
	}
	done := make(chan struct{})
	go func() { defer close(done); past.Run(t.Context()) }()
	t.Cleanup(func() { <-done })
	return r
}

// listener reads a stream of events.
type listener struct {
	t     *testing.T
	lines *json.Decoder
	start News
}

func listen(t *testing.T, c *Client, query string) *listener {
	t.Helper()
	l := &listener{t: t, lines: json.NewDecoder(fetch(t, c, "GET", "/v1/events?"+query, "").Body)}
	if l.start = l.next(); l.start.Notice != NoticeStart {
		t.Fatalf("the stream begins with %+v", l.start)
	}
	return l
}

func (l *listener) next() (n News) {
	l.t.Helper()
	if err := l.lines.Decode(&n); err != nil {
		l.t.Fatal(err)
	}
	return n
}

// expect reads as many lines as it is given beginnings of their texts.
func (l *listener) expect(texts ...string) (last News) {
	l.t.Helper()
	for _, want := range texts {
		if last = l.next(); !strings.HasPrefix(last.Text, want) {
			l.t.Fatalf("got %q, want %q", last.Text, want)
		}
	}
	return last
}

func post(t *testing.T, c *Client, path, body string, headers ...string) (change Change) {
	t.Helper()
	res := fetch(t, c, "POST", "/v1/"+path, body, headers...)
	var raw json.RawMessage
	if err := json.NewDecoder(res.Body).Decode(&raw); err != nil || res.StatusCode != http.StatusOK || json.Unmarshal(raw, &change) != nil {
		t.Fatalf("%s: %s: %s %v", path, res.Status, raw, err)
	}
	return change
}

func recordedLab(t *testing.T) (*recording, *Client) {
	t.Helper()
	f := newRecording(t, "n1", "n2")
	c := serve(t, f)
	if _, err := c.Commit(t.Context(), document(lab)); err != nil {
		t.Fatal(err)
	}
	return f, c
}

func TestEventsResumeFromEachCursor(t *testing.T) {
	_, c := recordedLab(t)
	post(t, c, "nodes/n1/standby", "")
	all, err := c.History(t.Context(), HistoryQuery{})
	if err != nil || len(all) < 9 {
		t.Fatalf("%d events, %v", len(all), err)
	}
	for i, cursor := 0, "0"; i < len(all); i++ {
		l := listen(t, c, "after="+cursor)
		for j, want := range all[i:] {
			n := l.next()
			if n.Event == nil || *n.Event != want {
				t.Fatalf("after %s: got %+v, want %+v", cursor, n.Event, want)
			}
			if j == 0 {
				cursor = n.Cursor
			}
		}
	}
}

func TestEveryChangeIsAnEvent(t *testing.T) {
	f, c := recordedLab(t)
	l, ofN2 := listen(t, c, ""), listen(t, c, "node=n2")
	post(t, c, "attribute", `{"node":"n1","name":"load","value":"3"}`, agentHeader, "1")
	post(t, c, "attribute", `{"node":"n1","name":"rack","value":"7"}`)
	post(t, c, "attribute", `{"name":"db-password","value":"hunter2"}`)
	draft := post(t, c, "drafts", `{"name":"next"}`)
	post(t, c, "drafts", fmt.Sprintf(`{"name":"next","seen":%d,"documents":[{"name":"a","text":"b"}]}`, draft.Index))
	next := document(lab + `resource "process" "off" {` + "\ncommand = \"/bin/true\"\nmeta { target-role = \"Stopped\" }\n}\n")
	next.Base = 1
	if _, err := c.Commit(t.Context(), next); err != nil {
		t.Fatal(err)
	}
	l.expect(`attribute rack of node n1 is "7"`, "attribute db-password of the cluster is set", "created the draft next", "changed the draft next")
	if n := l.expect("configuration version 2: added resource off"); n.Event.Version != nil {
		t.Error("a watcher got the text of the configuration")
	}
	f.past.SetCutOff(time.Now())
	l.expect("node n1 has had no quorum since")
	ofN2.expect("node n1 has had no quorum since")
	f.past.SetCutOff(time.Time{})
	l.expect("node n1 has quorum again")
	ofN2.expect("node n1 has quorum again")
	f.must(t, state.Command{Lost: &state.Lost{Node: "n2", Boot: 2, Why: "silent on all links"}})
	ofN2.expect("node n2 is lost: silent on all links")
}

func TestServerSentEventsResumeByTheirID(t *testing.T) {
	_, c := recordedLab(t)
	lines := bufio.NewScanner(fetch(t, c, "GET", "/v1/events?after=0", "", "Accept", "text/event-stream", "Last-Event-ID", "1.1.0").Body)
	for _, want := range []string{"event: notice", "id: 1.1.0", `data: {"cursor":"1.1.0","notice":"start"}`, "", "id: 1.2.0", `data: {"cursor":"1.2.0","event":{`} {
		if !lines.Scan() || !strings.HasPrefix(lines.Text(), want) {
			t.Fatalf("got %q, want %q", lines.Text(), want)
		}
	}
}

func TestAGapIsWaitedForOrTold(t *testing.T) {
	f, c := recordedLab(t)
	l := listen(t, c, "")
	jump := func() (gap history.Gap, missed []history.Event) {
		f.mu.Lock()
		next := *f.state
		next.Index += 10
		f.state = &next
		f.mu.Unlock()
		f.past.Jumped(history.Place{Term: 1, Index: next.Index})
		post(t, c, "attribute", fmt.Sprintf(`{"name":"after","value":"%d"}`, next.Index))
		return f.past.Gaps()[0], []history.Event{{Place: history.Place{Term: 1, Index: next.Index - 1}, At: time.Now(), What: "missed"}}
	}
	if err := f.past.Fill(jump()); err != nil {
		t.Fatal(err)
	}
	l.expect("missed", "attribute after")
	if err := f.past.Patch(jump()); err != nil {
		t.Fatal(err)
	}
	l.expect("node n1 skipped log entries", "missed", "attribute after")
	if res := fetch(t, c, "GET", "/v1/events?after=0.1.0", ""); res.StatusCode != http.StatusGone {
		t.Errorf("a cursor from before the first event: %s", res.Status)
	}
	if _, err := c.History(t.Context(), HistoryQuery{Whole: true}); apitypes.AsError(err).Kind != Gone {
		t.Errorf("a node with a hole offers its history as whole: %v", err)
	}
}

func TestWrongCursorsAreRefused(t *testing.T) {
	_, c := recordedLab(t)
	for _, q := range []EventsQuery{{After: "7"}, {After: "1.2.-1"}, {After: "1.2.0x"}, {After: "9.999.0"}, {Resource: "wbe"}} {
		err := c.Events(t.Context(), q, func(*News) error { return apitypes.Errorf(Internal, "it was accepted") })
		if !slices.Contains([]Kind{BadRequest, NoSuch}, apitypes.AsError(err).Kind) {
			t.Errorf("%+v: %v", q, err)
		}
	}
}
