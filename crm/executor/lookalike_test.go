package executor

import (
	"slices"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestTextThatLooksLikeAReferenceReachesTheAgent(t *testing.T) {
	service := &guarded{}
	e := New(Config{
		Logger: hclog.NewNullLogger(), Agents: func(agents.Spec) (agents.Agent, error) { return service, nil },
		Secret: func(string) (string, error) { return "s3cret", nil },
	})
	defer e.Close()
	for _, value := range []string{secretref.Text("secret:db"), secretref.Ref("db")} {
		e.run(t.Context(), &state.Operation{Action: policy.Action{Task: policy.TaskStop, Params: map[string]string{"login": value}}})
	}
	if want := []string{"secret:db", "s3cret"}; !slices.Equal(service.tried, want) {
		t.Errorf("the agent was given %q, want %q", service.tried, want)
	}
}
