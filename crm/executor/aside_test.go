package executor

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

type mountedAside struct{ *fake.Agent }

func (a mountedAside) Run(ctx context.Context, req agents.Request) agents.Result {
	r := a.Agent.Run(ctx, req)
	r.Aside = "/mnt"
	return r
}

func TestAMountByHandIsToldBeforeTheResult(t *testing.T) {
	for _, task := range []string{policy.TaskMonitor, policy.TaskStart} {
		t.Run(task, func(t *testing.T) { toldBeforeTheResult(t, task) })
	}
}

func toldBeforeTheResult(t *testing.T, task string) {
	synctest.Test(t, func(t *testing.T) {
		agent, release, found := mountedAside{fake.New()}, make(chan struct{}), ""
		n := newNode(t, 1, agent.Agent, state.New())
		n.exec.cfg.Agents = func(agents.Spec) (agents.Agent, error) { return agent, nil }
		n.exec.cfg.FoundAside = func(_ context.Context, resource, directory string) {
			found = resource + " " + directory
			<-release
		}
		n.order("a", task, 0, 7)
		synctest.Wait()
		if found != "a /mnt" || len(n.s.Pending) != 1 {
			t.Errorf("found %q, with %d operations in flight", found, len(n.s.Pending))
		}
		close(release)
		synctest.Wait()
		if len(n.s.Pending) != 0 {
			t.Error("there is no result")
		}
	})
}
