package transitions

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
)

func TestACertificateCausesNothing(t *testing.T) {
	certificate := history.Event{Kind: history.Change, What: "issued the certificate 1a to deploy, with the roles look"}
	start := history.Event{Kind: history.Resource, Task: "start"}
	got := Of([]history.Event{certificate, {Kind: history.Change, What: "configuration version 3: no comment"}, start, certificate, start})
	if len(got) != 1 || len(got[0].Causes) != 1 || len(got[0].Actions) != 2 {
		t.Errorf("the transitions are %+v", got)
	}
}

func TestTheStandbyAfterRepeatedFencingIsAnAction(t *testing.T) {
	standby := history.Event{Kind: history.Change, Turn: history.StandbyOn, What: "node n2: standby, for it was fenced 3 times"}
	got := Of([]history.Event{{Kind: history.Node}, {Kind: history.Fencing}, standby, {Kind: history.Fencing}, {Kind: history.Resource, Task: "start"}})
	if len(got) != 1 || len(got[0].Actions) != 4 {
		t.Errorf("the transitions are %+v", got)
	}
}

func TestALateActionIsNotBlamedOnAChange(t *testing.T) {
	change := history.Event{Kind: history.Change, At: time.Unix(0, 0)}
	stop := func(second, took int64) history.Event {
		return history.Event{Kind: history.Resource, Task: "stop", At: time.Unix(second, 0), TookMS: took * 1000}
	}
	if got := Of([]history.Event{change, stop(17, 1)}); len(got) != 1 || len(got[0].Causes) != 0 {
		t.Errorf("after a change without actions: %+v", got)
	}
	if got := Of([]history.Event{change, stop(60, 60), stop(90, 30), stop(112, 1)}); len(got) != 2 || len(got[0].Actions) != 2 || len(got[1].Causes) != 0 {
		t.Errorf("after slow actions: %+v", got)
	}
}

func TestActionsStandUnderTheirCauses(t *testing.T) {
	var events []history.Event
	add := func(second int64, kind history.Kind, task string) {
		events = append(events, history.Event{Place: history.Place{Index: uint64(len(events) + 1)}, At: time.Unix(second, 0), Kind: kind, Task: task})
	}
	add(0, history.Change, "") // leads to nothing
	add(60, history.Resource, "monitor")
	add(61, history.Resource, "stop")
	add(200, history.Resource, "start") // a slow one
	add(300, history.Node, "")
	add(301, history.Node, "")
	add(302, history.Fencing, "reboot")
	add(5000, history.Resource, "stop") // a rule with a time
	add(5001, history.Change, "")
	got := ""
	for _, tr := range Of(events) {
		got += fmt.Sprintf("%d:%d+%d ", tr.Number, len(tr.Causes), len(tr.Actions))
	}
	if want := "3:1+2 7:2+1 8:0+1 "; got != want {
		t.Errorf("number:causes+actions are %s, want %s", got, want)
	}
}

func TestATakeoverIsOneTransition(t *testing.T) {
	took := history.Event{Kind: history.Change, Task: history.TaskTakeOver}
	got := Of([]history.Event{{Kind: history.Node}, {Kind: history.Fencing}, took, {Kind: history.Quorum}, {Kind: history.Resource, Task: "start"}})
	if len(got) != 1 || len(got[0].Actions) != 4 {
		t.Errorf("the transitions are %+v", got)
	}
}
