package precheck

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// The names and the JSON are those of 3235d6a7, which refuses a question with any other field.
func TestQuestionsTravelAsInTheReleases(t *testing.T) {
	released := map[Kind][2]string{
		AskTrial: {"check", "run"}, AskCheckPrograms: {"check", "needs"}, AskDevices: {"device", "number"}, AskActiveUnit: {"unit", "active"},
		AskStopTime: {"unit", "stop"}, AskAlert: {"alert", "needs"}, AskWatchdog: {"watchdog", "device"}, AskCatchUp: {"replica", "catch-up"},
		AskFirewall: {"check", "firewall"}, AskPorts: {"check", "ports"},
	}
	for kind, name := range released {
		want := `{"resource":"r","agent":{"class":"` + name[0] + `","type":"` + name[1] + `"},"params":{"a":"b"},"timeout":0}`
		if got, err := json.Marshal(kind.About("r", "a", "b")); err != nil || string(got) != want {
			t.Errorf("sent: %s, %v", got, err)
		}
		var q Question
		if err := json.Unmarshal([]byte(want), &q); err != nil || q.Kind() != kind {
			t.Errorf("%s is received as the kind %d: %v", want, q.Kind(), err)
		}
	}
}

func TestAnswersOfOlderMembers(t *testing.T) {
	st := state.New()
	for _, node := range []string{"n1", "n2"} {
		st.Nodes[node] = &state.Node{Name: node, Phase: state.PhaseMember}
	}
	r := NewRound(st, time.Now())
	r.AskForWatchdog(&config.Watchdog{Device: "/dev/watchdog"})
	r.Take("n1", []Answer{{Reason: "there is none"}})
	r.Take("n2", []Answer{{Status: agents.NotInstalled, Code: agents.ErrInstalled, Reason: `there is no class "watchdog"`}})
	want := finding.Finding{Code: fault.NoWatchdog, Level: finding.Warn, Node: "n1", Object: "/dev/watchdog", Text: "n1: there is none"}
	if got := r.Findings(nil); len(got) != 1 || got[0] != want {
		t.Errorf("got %+v", got)
	}
}
