package daemon

import (
	"context"
	"testing"

	"github.com/holdfast-ha/holdfast/fencing/agent"
	fenceexec "github.com/holdfast-ha/holdfast/fencing/executor"
)

// echoingAgents repeat the user's name in everything that they say.
type echoingAgents struct{ fenceexec.Agents }

func (echoingAgents) Run(_ context.Context, req agent.Request) agent.Result {
	text := "no user " + req.Params["username"]
	return agent.Result{Reason: text, Stdout: text, Stderr: text}
}

func TestASecretOfAFenceDeviceIsHiddenUnderAnyName(t *testing.T) {
	agents := discreetAgents{echoingAgents{}, func() []string { return []string{"operator7"} }}
	res := agents.Run(t.Context(), agent.Request{Params: map[string]string{"username": "operator7"}})
	if want := "no user ***"; res.Reason != want || res.Stdout != want || res.Stderr != want {
		t.Errorf("got %+v", res)
	}
}
