package executor

import (
	"testing"
	"testing/synctest"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestANodeNeedNotHaveWhatItMayNeverRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, 1, fake.New(), state.New())
		n.exec.cfg.RuledOut = func(resource string) bool { return resource == "elsewhere" }
		for _, resource := range []string{"elsewhere", "here"} {
			n.agent.Script(resource, agents.Monitor, fake.Answer{Code: agents.ErrInstalled})
			n.order(resource, policy.TaskMonitor, 0, 7)
			synctest.Wait()
		}
		n.want("elsewhere rc 7", "here rc 5")
	})
}
