package telemetry

import (
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
)

func TestEachEventIsCountedOnce(t *testing.T) {
	past, err := history.Open(t.TempDir(), hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	r, st := New(past), &apitypes.Status{Resources: []apitypes.Resource{{ID: "web"}, {ID: "mail"}}}
	step := func(second time.Duration, e history.Event, want ...string) {
		t.Helper()
		st.Index++
		e.Index, e.At = st.Index, r.started.Add(second*time.Second)
		e.Ordered = e.At
		past.Note([]history.Event{e})
		for range 2 {
			text, err := r.Scrape(st)
			for _, line := range want {
				if err != nil || !strings.Contains(string(text), "\nholdfast_"+line+"\n") {
					t.Fatalf("%s is missing (%v):\n%s", line, err, text)
				}
			}
		}
	}
	start := func(name string) history.Event {
		return history.Event{Kind: history.Resource, Task: "start", Resource: name, Node: "n1", TookMS: 500}
	}
	step(-1, start("web"), `operations_total{operation="start",result="ok"} 0`)
	step(2, history.Event{Kind: history.Node, Turn: history.Lost, Node: "n2", Failed: true, Ran: "web mail", LastHeard: r.started})
	step(3, history.Event{Kind: history.Fencing, Task: "reboot", Node: "n2", Failed: true}, `fencings_total{result="failed"} 1`)
	step(4, history.Event{Kind: history.Fencing, Task: "reboot", Node: "n2", Turn: history.Fenced}, `fencings_total{result="ok"} 1`, `failovers_total{cause="node"} 0`)
	step(5, start("web"), `failovers_total{cause="node"} 1`, `failover_duration_seconds_sum{cause="node"} 5`)
	step(60, start("mail"), `failovers_total{cause="node"} 2`, `failover_duration_seconds_sum{cause="node"} 65`, `operation_duration_seconds_sum{operation="start"} 1`)
	if len(r.open) > 0 {
		t.Errorf("%d events of a finished failover are still kept", len(r.open))
	}
}
