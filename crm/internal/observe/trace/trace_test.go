package trace

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/internal/golden"
)

var zero = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// events reads lines of: millisecond, what happened, of or on what, and for an action when it was
// ordered and how long it ran; for a loss, when the node was last heard.
func events(story string) (out []history.Event) {
	at := func(ms int) time.Time { return zero.Add(time.Duration(ms) * time.Millisecond) }
	for line := range strings.Lines(strings.TrimSpace(story)) {
		var ms, since int
		var what, name string
		e := history.Event{Place: history.Place{Term: 1, Index: uint64(len(out) + 1)}}
		_, _ = fmt.Sscan(line, &ms, &what, &name, &since, &e.TookMS) // the last two are optional
		e.At, e.What = at(ms), what+" "+name
		switch what {
		case "lost":
			e.Kind, e.Node, e.Failed, e.LastHeard = history.Node, name, true, at(since)
		case "joined":
			e.Kind, e.Node = history.Node, name
		case "change":
			e.Kind = history.Change
		case "order":
			e.Kind, e.Node, e.Task = history.Fencing, name, "reboot"
		case "fenced", "unfenceable", "takeover":
			e.Kind, e.Node, e.Task, e.Ordered, e.Failed = history.Fencing, name, "reboot", at(since), what == "unfenceable"
			if what == "takeover" {
				e.LastHeard = zero
			}
		case "failed":
			e.Kind, e.Resource, e.Task, e.Failed = history.Resource, name, "monitor", true
		default:
			e.Kind, e.Resource, e.Task, e.Node, e.Ordered = history.Resource, name, what, "n1", at(since)
		}
		out = append(out, e)
	}
	return out
}

const failover = `
1500 lost n2 0
1510 order n2
2000 unfenceable n2 1510 490
20000 change standby
32000 fenced n2 31000 1000
32100 joined n2
32300 start ip 32020 250
38000 promote db 37000 900`

func TestEpisodes(t *testing.T) {
	for name, c := range map[string]struct{ story, want string }{
		"a failover is one trace, whatever comes between": {
			failover + "\n39000 change stop\n39200 stop db 39010 150",
			"failover 0-38000 failed: silence n2 0-1500, decision 1500-1510, fence n2 1510-2000 failed, fence n2 31000-32000, " +
				"decision 32000-32020, start ip 32050-32300, promote db 37100-38000\n" +
				"change 39000-39200: decision 39000-39010, stop db 39050-39200\n",
		},
		"one of two takes over": {
			"2500 change takeover\n2500 takeover n2 1500 1000\n2700 start ip 2520 170",
			"failover 0-2700: silence n2 0-1500, fence n2 1500-2500, decision 2500-2520, start ip 2530-2700\n",
		},
		"a cause without an action is left out, and one during an action does not divide": {
			"0 change nothing\n9000 failed web\n9100 stop web 9010 80\n9200 change other\n9900 start web 9110 780",
			"recovery 9000-9900: decision 9000-9010, stop web 9020-9100, start web 9120-9900\n",
		},
		"a rule with a time has no cause": {
			"100 stop web 10 80\n60000 start web 59000 900",
			"transition 20-100: stop web 20-100\ntransition 59100-60000: start web 59100-60000\n",
		},
	} {
		episodes, _ := Divide(events(c.story))
		got := ""
		for _, ep := range episodes {
			var texts []string
			for _, s := range ep.Spans() {
				text := fmt.Sprintf("%s %d-%d", s.Name, s.Start.Sub(zero).Milliseconds(), s.End.Sub(zero).Milliseconds())
				texts = append(texts, text+map[bool]string{true: " failed"}[s.Failed])
			}
			got += texts[0] + ": " + strings.Join(texts[1:], ", ") + "\n"
		}
		if got != c.want {
			t.Errorf("%s:\n%swant\n%s", name, got, c.want)
		}
	}
}

// TestOTLP keeps the encoding as OpenTelemetry's collector was seen to read it.
func TestOTLP(t *testing.T) {
	from := Origin{Cluster: "lab", ClusterID: "c1", Node: "n1", Version: "1.0"}
	story := events("1500 lost n2 0\n1510 order n2\n2000 unfenceable n2 1510 490")
	traces, errTraces := Traces(from, story)
	logs, errLogs := Logs(from, story[:1])
	for name, body := range map[string][]byte{"traces": traces, "logs": logs} {
		var text bytes.Buffer
		if err := json.Indent(&text, body, "", " "); err != nil {
			t.Fatal(err, errTraces, errLogs)
		}
		golden.File(t, "testdata/"+name+".json", text.String()+"\n")
	}
}
