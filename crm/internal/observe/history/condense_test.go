package history

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/policy"
)

// One address can start nowhere, and a fence device refuses for a while: each is told once, until
// something else came of it. What a person did meanwhile stands where it was.
func TestTheSameFailureIsToldOnce(t *testing.T) {
	var events []Event
	add := func(e Event) {
		e.At = begin.Add(time.Duration(len(events)) * time.Second)
		events = append(events, e)
	}
	start := func(node, process string) {
		add(Event{
			Kind: Resource, By: node, Node: node, Resource: "ip", Task: policy.TaskStart, Failed: true,
			What: "start of ip on " + node + " failed: error: process " + process + ": no eth9", Why: "it failed elsewhere",
		})
		add(Event{Kind: Resource, By: node, Node: node, Resource: "ip", Task: policy.TaskStop, What: "stopped ip on " + node, Why: "start failed"})
	}
	fenceEntry := func(by string) {
		add(Event{Kind: Fencing, By: by, Node: "n9", Task: "off", Failed: true, What: "off of node n9 failed: refused", Why: "no other node receives its heartbeats"})
	}
	start("n1", "17")
	fenceEntry("n1")
	start("n2", "18")
	add(Event{Kind: Change, By: "root@n1", Resource: "web", What: "resource web: maintenance=true"})
	fenceEntry("n2")
	fenceEntry("n1")
	add(Event{Kind: Fencing, By: "n2", Node: "n9", Task: "off", What: "off of node n9 confirmed"})
	add(Event{Kind: Resource, By: "n1", Node: "n1", Resource: "ip", Task: policy.TaskStart, What: "started ip on n1"})
	start("n2", "19")
	add(Event{Kind: Resource, By: "n1", Node: "n1", Resource: "ip", Task: policy.TaskStop, What: "stopped ip on n1"})
	add(Event{Kind: Node, By: "n3", Node: "n3", Failed: true, What: "node n3 is lost"})
	var got []string
	for _, e := range Condense(events) {
		got = append(got, e.Teller()+"| "+e.Text())
	}
	want := []string{
		"n1, n2| start of ip on n1, n2 failed: error: process 17: no eth9 (tried because: it failed elsewhere)",
		"n1, n2| 3 times until 12:00:07: off of node n9 failed: refused (tried because: no other node receives its heartbeats)",
		"root@n1| resource web: maintenance=true",
		"n2| off of node n9 confirmed",
		"n1| started ip on n1",
		"n2| start of ip on n2 failed: error: process 19: no eth9 (tried because: it failed elsewhere)",
		"n1| stopped ip on n1",
		"| node n3 is lost",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if events[0].By != "n1" || strings.Contains(events[0].What, "n2") {
		t.Error("the events themselves have changed")
	}
}
