package rules

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

func TestAShutdownTellsOfARollAndOfAMissingVote(t *testing.T) {
	heard := func(st *state.State, members ...apitypes.Member) []finding.Code {
		p := &preview.Preview{World: preview.World{Now: time.Unix(1, 0), Cluster: apitypes.Cluster{Quorum: true, Members: members}}, From: st, To: st}
		h := guard.Open([]guard.Rule{ShutdownBreaksRoll, ShutdownFewerVoters}, &guard.Case{Intent: guard.Intent{Verb: guard.Shutdown}, Preview: p})
		h.Round(nil)
		c := apitypes.Change{Changed: true, DryRun: true}
		h.Verdict().FillChange(&c)
		return lists.Map(c.Findings, func(f finding.Finding) finding.Code { return f.Code })
	}
	st := state.New()
	st.Roll = &roll.Roll{ID: 1, Turns: []roll.Turn{{Node: "n1", Step: roll.Queued}}}
	if got := heard(st, apitypes.Member{Name: "n1", Voter: true}); len(got) > 0 {
		t.Errorf("a roll that has not begun: %v", got)
	}
	st.Roll.Turns[0].Step = roll.Running
	if got := heard(st, apitypes.Member{Name: "n2", Rests: true}); !slices.Equal(got, []finding.Code{ShutdownBreaksRoll.Code, ShutdownFewerVoters.Code}) {
		t.Errorf("got %v", got)
	}
}
