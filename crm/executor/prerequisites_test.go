package executor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// linked is an agent whose resources need a link.
type linked struct {
	*fake.Agent
	back chan bool
	down bool
}

func (l *linked) Run(ctx context.Context, req agents.Request) agents.Result {
	r := l.Agent.Run(ctx, req)
	r.Lacks = l.down && r.Code != agents.OK
	return r
}

func (l *linked) Await(ctx context.Context, _ agents.Request) bool {
	select {
	case ok := <-l.back:
		return ok
	case <-ctx.Done():
		return false
	}
}

// newLinked is a node whose agent needs a link, which is down.
func newLinked(t *testing.T) (*node, *linked) {
	agent := &linked{fake.New(), make(chan bool), true}
	n := newNode(t, 1, agent.Agent, state.New())
	n.exec.cfg.Agents = func(agents.Spec) (agents.Agent, error) { return agent, nil }
	n.exec.cfg.Regained = func(_ context.Context, resource, operation string) {
		n.apply(state.Command{Cleanup: &state.Cleanup{Resource: resource, Node: "n1", Operation: operation}})
	}
	return n, agent
}

func (n *node) failures(key string) int64 { return n.s.Nodes["n1"].Failures[key].Count }

// A start fails because the link is down. That counts as INFINITY, until the link
// is back; a failure of another kind stays.
func TestARegainedLinkNeedsNoPerson(t *testing.T) {
	for _, c := range []struct {
		down  bool
		names []string
	}{{true, []string{"a"}}, {false, []string{"a"}}, {true, []string{"a", "b", "c"}}, {true, []string{"ip:1"}}} {
		synctest.Test(t, func(t *testing.T) {
			n, agent := newLinked(t)
			agent.down = c.down
			for _, name := range c.names {
				agent.Script(name, agents.Start, fake.Answer{Code: agents.ErrGeneric, Reason: "no carrier"})
				n.order(name, policy.TaskStart, 0, 0)
				synctest.Wait()
				if got := n.failures(name + "#start_0"); got != 1000000 {
					t.Fatalf("the failure of %s counts %d", name, got)
				}
			}
			for range c.names {
				select {
				case agent.back <- true:
				default:
				}
				synctest.Wait()
			}
			for _, name := range c.names {
				if got := n.failures(name + "#start_0"); (got == 0) != c.down {
					t.Errorf("the link was down: %t, and the failure of %s counts %d", c.down, name, got)
				}
			}
		})
	}
}

// The start is ordered again meanwhile: what comes of that one is not forgotten
// for the sake of the first.
func TestALaterStartEndsTheWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, agent := newLinked(t)
		agent.Script("a", agents.Start, fake.Answer{Code: agents.ErrGeneric, Reason: "no carrier"})
		n.order("a", policy.TaskStart, 0, 0)
		synctest.Wait()
		agent.down = false
		n.order("a", policy.TaskStart, 0, 0)
		synctest.Wait()
		select {
		case agent.back <- true:
			t.Error("somebody still waits")
		default:
		}
		if got := n.failures("a#start_0"); got != 1000000 {
			t.Errorf("the second failure counts %d", got)
		}
	})
}

// A monitor has failed for want of the link, and the resource starts again: that
// failure does not count towards migration-threshold.
func TestALostLinkUsesUpNoThreshold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, agent := newLinked(t)
		n.order("a", policy.TaskStart, 0, 0)
		synctest.Wait()
		n.order("a", policy.TaskMonitor, 10000, 0)
		synctest.Wait()
		agent.Script("a", agents.Monitor, fake.Answer{Code: agents.ErrGeneric, Reason: "no carrier"})
		time.Sleep(10 * time.Second)
		synctest.Wait()
		if got := n.failures("a#monitor_10000"); got != 1 {
			t.Fatalf("the failure counts %d", got)
		}
		for _, task := range []string{policy.TaskStop, policy.TaskStart} {
			n.order("a", task, 0, 0)
			synctest.Wait()
		}
		if got := n.failures("a#monitor_10000"); got != 0 {
			t.Errorf("the resource runs again, and the failure counts %d", got)
		}
	})
}

// The daemon is restarted while a resource waits for the link: the next one goes on
// waiting.
func TestTheNextDaemonGoesOnWaiting(t *testing.T) {
	for _, task := range []string{policy.TaskStart, policy.TaskMonitor} {
		t.Run(task, func(t *testing.T) { nextDaemonWaitsAfter(t, task) })
	}
}

func nextDaemonWaitsAfter(t *testing.T, task string) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		n, agent := newLinked(t)
		n.exec.cfg.RunDir = dir
		agent.Script("a", agents.Action(task), fake.Answer{Code: agents.ErrGeneric, Reason: "no carrier"})
		n.order("a", task, 0, 0)
		synctest.Wait()
		n.exec.Close()
		next := newNode(t, 2, agent.Agent, n.s)
		next.exec.cfg.Agents, next.exec.cfg.RunDir = n.exec.cfg.Agents, dir
		next.exec.cfg.Regained = func(_ context.Context, resource, operation string) {
			next.apply(state.Command{Cleanup: &state.Cleanup{Resource: resource, Node: "n1", Operation: operation}})
		}
		next.exec.adopted = false
		next.sync()
		synctest.Wait()
		select {
		case agent.back <- true:
		default:
			t.Error("nobody waits")
		}
		synctest.Wait()
		if got := next.failures("a#start_0"); got != 0 || next.s.Nodes["n1"].LastFailed("a") {
			t.Errorf("the link is back, and the failure counts %d", got)
		}
	})
}
