package alert

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// log applies commands and collects the events, as a member does.
type log struct {
	t    *testing.T
	s    *state.State
	news Queue
}

func (l *log) apply(c state.Command) state.Outcome {
	l.t.Helper()
	before := l.s
	c.At = 1_700_000_000_000 + int64(before.Index)*1000
	data, err := c.Encode()
	if err != nil {
		l.t.Fatal(err)
	}
	var out state.Outcome
	l.s, out = state.Apply(before, state.Entry{Index: before.Index + 1, Term: 1, Data: data})
	if out.Refused != nil {
		l.t.Fatal(out.Refused)
	}
	l.news.Note(before, l.s)
	return out
}

func (l *log) run(node, task string, expected int, rec policy.OpRecord) {
	l.t.Helper()
	out := l.apply(state.Command{Begin: &state.Begin{Seen: l.s.Index, Ops: []state.Operation{{
		Key: task + "@" + node, Node: node, Class: "process", Type: "process",
		Action: policy.Action{Task: task, Resource: "web", HistoryID: "web", ExpectedRC: expected},
	}}}})
	l.apply(state.Command{Result: &state.Result{Op: out.Ops[0], Node: node, Incarnation: 1, Resource: "web", Record: rec}})
}

func TestWhatIsNews(t *testing.T) {
	l := &log{t: t, s: state.New()}
	l.apply(state.Command{Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 1}})
	l.apply(state.Command{Join: &state.Join{Node: "n2", Boot: 1, Incarnation: 1}})
	l.run("n2", policy.TaskMonitor, 7, policy.OpRecord{RC: 7}) // a probe: nobody is told
	l.run("n2", policy.TaskStart, 0, policy.OpRecord{})
	l.run("n2", policy.TaskStop, 0, policy.OpRecord{RC: 1, ExitReason: "the disk is gone"})
	l.apply(state.Command{SetAttribute: &state.SetAttribute{Node: "n1", Name: "pingd", Value: "100"}})
	l.apply(state.Command{Lost: &state.Lost{Node: "n2", Boot: 1}})
	l.apply(state.Command{FenceBegin: &state.FenceBegin{Target: "n2", Boot: 1, Action: "reboot", Reason: "lost", Executor: "n1", Attempt: 1}})
	seen := l.s.Index
	for _, receipt := range []*fencing.Receipt{nil, {Target: "n2", Boot: 1, Class: fencing.Power}} {
		l.apply(state.Command{FenceEnd: &state.FenceEnd{
			ID: l.s.Fencing["n2"].ID, Attempt: 1, Target: "n2", Boot: 1, Executor: "n1", Receipt: receipt, Error: "no route to host",
		}})
	}

	var got []string
	for _, e := range l.news.After(0) {
		got = append(got, string(e.Kind)+": "+e.Text)
	}
	want := []string{
		"nodes: node n1 joined the cluster",
		"nodes: node n2 joined the cluster",
		"resources: start of web on n2: ok",
		"resources: stop of web on n2 failed: exit code 1, expected 0 (the disk is gone)",
		`attributes: attribute pingd of node n1 is "100"`,
		"nodes: node n2 is lost",
		"fencing: fencing of n2 (reboot) by n1 failed: no route to host",
		"fencing: node n2 was fenced (reboot) by n1: lost",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Fatal(diff)
	}
	if rest := l.news.After(seen); len(rest) != 2 || rest[0].Kind != Fencing {
		t.Fatalf("after index %d there were two fencings, not %v", seen, rest)
	}
}

var lost = Event{
	Index: 12, At: time.Date(2026, 3, 1, 3, 4, 5, 678000, time.UTC), Kind: Node, Node: "n2", State: "lost", Text: "node n2 is lost",
}

func TestWhichRecipientsAreAlerted(t *testing.T) {
	a := config.Alert{Name: "a", Kind: "script", Path: "/a", Params: map[string]string{"x": "1", "y": "1"}, Meta: map[string]string{"timeout": "5s"}}
	if calls := Calls(a); len(calls) != 1 || calls[0].Recipient != "" || calls[0].Timeout != 5*time.Second {
		t.Fatalf("a script without recipients is called once: %+v", calls)
	}
	a.Recipients = []config.Recipient{{Value: "ops", Params: map[string]string{"y": "2"}}, {Value: "boss", Meta: map[string]string{"enabled": "false"}}}
	if calls := Calls(a); len(calls) != 1 || calls[0].Recipient != "ops" || calls[0].Params["x"]+calls[0].Params["y"] != "12" {
		t.Fatalf("ops alone is to be told, with x of the alert and y of its own: %+v", calls)
	}
	attribute := Event{Kind: Attribute, Attribute: "pingd"}
	if !Wants(a, lost) || Wants(a, attribute) {
		t.Fatal("without a selection an alert is about everything but attributes")
	}
	a.Select, a.SelectAttributes = []string{"attributes"}, []string{"load"}
	if Wants(a, lost) || Wants(a, attribute) {
		t.Fatal("the alert is about the attribute load alone")
	}
}

// call is the one call of an alert without recipients.
func call(t *testing.T, a config.Alert) Call {
	t.Helper()
	calls := Calls(a)
	if len(calls) != 1 {
		t.Fatalf("%d calls, want 1", len(calls))
	}
	return calls[0]
}

var sender = Sender{Cluster: "prod", Node: "n1", Version: "1.0", Number: func(node string) uint64 { return map[string]uint64{"n2": 7}[node] }}

func TestAScriptGetsPacemakersVariables(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "alert.sh")
	script := "#!/bin/sh\n[ $CRM_alert_node = n2 ] || { echo wrong node >&2; exit 3; }\nenv | grep -E '^(CRM_alert|level)' | sort >" + dir + "/out\n"
	if err := os.WriteFile(path, []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	c := call(t, config.Alert{Kind: "script", Path: path, Params: map[string]string{"level": "high"}, Recipients: []config.Recipient{{Value: "ops"}}})
	if err := sender.Send(t.Context(), c, lost); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(dir + "/out")
	if err != nil {
		t.Fatal(err)
	}
	want := `CRM_alert_desc=lost
CRM_alert_kind=node
CRM_alert_node=n2
CRM_alert_node_sequence=12
CRM_alert_nodeid=7
CRM_alert_recipient=ops
CRM_alert_timestamp=03:04:05.000678
CRM_alert_timestamp_epoch=1772334245
CRM_alert_timestamp_usec=678
CRM_alert_version=1.0
level=high
`
	if diff := cmp.Diff(want, string(got)); diff != "" {
		t.Fatal(diff)
	}
	other := lost
	other.Node = "n3"
	if err := sender.Send(t.Context(), c, other); err == nil || !strings.Contains(err.Error(), "exit status 3: wrong node") {
		t.Fatalf("the script's own words are missing: %v", err)
	}
}

func TestAScriptThatHangsEndsWithItsTime(t *testing.T) {
	path := filepath.Join(t.TempDir(), "alert.sh")
	if err := os.WriteFile(path, []byte("#!/bin/sh\nsleep 3600 & wait\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	c := call(t, config.Alert{Kind: "script", Path: path, Meta: map[string]string{"timeout": "100ms"}})
	if err := sender.Send(t.Context(), c, lost); err == nil || !strings.Contains(err.Error(), "no answer within 100ms") {
		t.Fatal(err)
	}
}

func TestAScriptMayLeaveAChildBehind(t *testing.T) {
	path := filepath.Join(t.TempDir(), "alert.sh")
	if err := os.WriteFile(path, []byte("#!/bin/sh\nwhile echo; do sleep 0.1; done &\n"), 0o755); err != nil { // the child ends with its output
		t.Fatal(err)
	}
	if err := sender.Send(t.Context(), call(t, config.Alert{Kind: "script", Path: path}), lost); err != nil {
		t.Fatal(err)
	}
}

func TestAWebhookIsSigned(t *testing.T) {
	var body map[string]any
	var signature string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		signature = r.Header.Get("Holdfast-Signature")
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			t.Error(err)
		}
	}))
	defer server.Close()
	if err := sender.Send(t.Context(), call(t, config.Alert{Name: "pager", Kind: "webhook", URL: server.URL, Secret: "s"}), lost); err != nil {
		t.Fatal(err)
	}
	if body["cluster"] != "prod" || body["node"] != "n2" || body["text"] != "node n2 is lost" || body["alert"] != "pager" {
		t.Fatalf("got %v", body)
	}
	if len(signature) != len("sha256=")+64 {
		t.Fatalf("signature %q", signature)
	}
}

func TestMailIsHandedOver(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	heard := make(chan string, 1)
	go func() { heard <- takeMail(l) }()
	c := call(t, config.Alert{Kind: "mail", To: "ops@example.com", SMTP: l.Addr().String()})
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	if err := sender.Send(ctx, c, lost); err != nil {
		t.Fatal(err)
	}
	mail := <-heard
	for _, want := range []string{"MAIL FROM:<holdfast@", "RCPT TO:<ops@example.com>", "Subject: [prod] node n2 is lost", "Date: Sun, 01 Mar 2026"} {
		if !strings.Contains(mail, want) {
			t.Errorf("%q is missing in\n%s", want, mail)
		}
	}
}

// takeMail is a mail server for one message.
func takeMail(l net.Listener) string {
	conn, err := l.Accept()
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	var all strings.Builder
	lines, data := bufio.NewReader(io.TeeReader(conn, &all)), false
	fmt.Fprint(conn, "220 ready\r\n")
	for {
		line, err := lines.ReadString('\n')
		if err != nil {
			return all.String()
		}
		switch {
		case data && line != ".\r\n":
		case strings.HasPrefix(line, "DATA"):
			data = true
			fmt.Fprint(conn, "354 go on\r\n")
		default:
			data = false
			fmt.Fprint(conn, "250 ok\r\n")
		}
	}
}

// TestTheLastStopIsNews: with the stop of what was removed the state forgets it.
func TestTheLastStopIsNews(t *testing.T) {
	l := &log{t: t, s: state.New()}
	l.apply(state.Command{By: "n1", Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 1}})
	web := policy.Resource{ID: "web", Kind: policy.Primitive, Class: "process", Type: "process"}
	l.apply(state.Command{SetConfig: &state.SetConfig{Policy: &policy.Config{Resources: []policy.Resource{web}}}})
	l.run("n1", "start", 0, policy.OpRecord{})
	removal := &state.SetConfig{Base: 1, Policy: &policy.Config{}}
	removal.Part(l.s)
	l.apply(state.Command{SetConfig: removal})
	index := l.s.Index
	l.run("n1", "stop", 0, policy.OpRecord{})
	if l.s.Nodes["n1"].History["web"] != nil {
		t.Fatal("web is still known")
	}
	if news := l.news.After(index); len(news) != 1 || news[0].Text != "stop of web on n1: ok" {
		t.Errorf("got %+v", news)
	}
}

// A webhook that has moved to another address was not told, unless the event is posted there.
func TestAWebhookThatMoved(t *testing.T) {
	posted := 0
	mux := http.NewServeMux()
	mux.HandleFunc("/new", func(_ http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			posted++
		}
	})
	mux.Handle("/seen", http.RedirectHandler("/new", http.StatusMovedPermanently))
	mux.Handle("/kept", http.RedirectHandler("/new", http.StatusPermanentRedirect))
	server := httptest.NewServer(mux)
	defer server.Close()
	for path, ok := range map[string]bool{"/seen": false, "/kept": true} {
		err := sender.Try(t.Context(), call(t, config.Alert{Name: "pager", Kind: "webhook", URL: server.URL + path}), lost)
		if (err == nil) != ok {
			t.Errorf("%s: %v", path, err)
		}
	}
	if posted != 1 {
		t.Errorf("posted %d times", posted)
	}
}
