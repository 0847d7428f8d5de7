package alert

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestAFencingTellsOfTheStandbyThatFollows(t *testing.T) {
	after := state.New()
	after.FenceLog = []state.FenceRecord{{Index: 1, Target: "n1", OK: true}}
	after.Settings.Nodes = map[string]state.NodeSetting{"n1": {Standby: true, Quarantine: "fenced 3 times within an hour"}}
	if got := Between(state.New(), after); len(got) != 1 || !strings.Contains(got[0].Text, "stays in standby") {
		t.Errorf("%+v", got)
	}
}
