package inquiry

import (
	"context"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
)

func TestASlowAgentDoesNotLoseTheAnswerAboutAFile(t *testing.T) {
	var a Answers
	all := []precheck.Question{{Resource: "slow"}, {Agent: agents.Spec{Class: "file", Type: "stage"}}}
	a.askApart("n1", all, LongLimit)
	for _, q := range a.Open() {
		if q.Checks[0].Resource == "slow" {
			a.Take(q, Answer{Err: context.DeadlineExceeded})
		} else {
			a.Take(q, Answer{Checks: []precheck.Answer{{Reason: "checked"}}})
		}
	}
	if got := a.askApart("n1", all, LongLimit); got.Err != nil || got.Checks[0].Status != agents.Cancelled || got.Checks[1].Reason != "checked" {
		t.Errorf("%+v", got)
	}
}
