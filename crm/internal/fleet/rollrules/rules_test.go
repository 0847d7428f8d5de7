package rollrules

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestANodeStaysInStandbyWhileARollChangesIt(t *testing.T) {
	for _, c := range []struct {
		turn    roll.Turn
		refused bool
	}{
		{roll.Turn{Node: "n1", Step: roll.Running}, true},
		{roll.Turn{Node: "n1", Step: roll.Running, Failed: "exit code 1"}, false},
		{roll.Turn{Node: "n1", Step: roll.Returning}, false},
		{roll.Turn{Node: "n2", Step: roll.Running}, false},
	} {
		st := state.New()
		st.Settings.Nodes = map[string]state.NodeSetting{"n1": {Standby: true}}
		st.Roll = &roll.Roll{Spec: roll.Spec{Drain: true}, Turns: []roll.Turn{c.turn}}
		h := guard.Open([]guard.Rule{RollNeedsStandby}, &guard.Case{Intent: guard.Intent{Verb: guard.Online, Nodes: []string{"n1"}}, Preview: &preview.Preview{From: st, To: st}})
		h.Round(nil)
		if refused := h.Verdict().Refusal(false) != nil; refused != c.refused {
			t.Errorf("%+v: refused is %t", c.turn, refused)
		}
	}
}
