package executor

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/policy"
)

// downDuringCommand runs a test on a node whose resource "a" has just stopped during a command, with and without a
// recurring monitor.
func downDuringCommand(t *testing.T, class string, test func(n *node, finish func(context.Context))) {
	for _, interval := range []time.Duration{0, time.Hour} {
		t.Run(fmt.Sprint(interval), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode(t, 1, fake.New(), state.New())
				n.class = class
				n.order("a", policy.TaskStart, 0, 0)
				synctest.Wait()
				if interval > 0 {
					n.order("a", policy.TaskMonitor, interval.Milliseconds(), 0)
					synctest.Wait()
				}
				n.reports = nil
				finish := n.exec.ExpectRestarts()
				n.agent.Break("a", "deactivating", time.Now())
				synctest.Wait()
				test(n, finish)
			})
		})
	}
}

func TestARestartByACommandIsNotAFailure(t *testing.T) {
	downDuringCommand(t, "systemd", func(n *node, finish func(context.Context)) {
		n.agent.Set("a", fake.Started)
		finish(n.t.Context())
		time.Sleep(2 * restartLimit)
		n.want()
		n.agent.Break("a", "killed", time.Now())
		n.want("noticed a rc 1")
	})
}

func TestAFailureIsReportedBeforeTheCommandFinishes(t *testing.T) {
	downDuringCommand(t, "systemd", func(n *node, finish func(context.Context)) {
		n.exec.ExpectRestarts() // another command keeps running
		n.agent.Script("a", agents.Monitor, fake.Answer{Delay: restartPoll / 2, Code: agents.ErrGeneric})
		finish(n.t.Context())
		n.want("noticed a rc 1")
	})
}

func TestAFailureIsReportedAlthoughItsEventIsLate(t *testing.T) {
	downDuringCommand(t, "systemd", func(n *node, finish func(context.Context)) {
		n.agent.Set("a", fake.Started)
		time.Sleep(2 * restartPoll)
		n.agent.Set("a", fake.Stopped) // sends no event
		finish(n.t.Context())
		n.want("noticed a rc 7")
	})
}

func TestAFailureIsDeferredForALimitedTime(t *testing.T) {
	downDuringCommand(t, "systemd", func(n *node, _ func(context.Context)) {
		time.Sleep(restartLimit - restartPoll)
		n.want()
		time.Sleep(restartPoll)
		n.want("noticed a rc 1")
	})
}

func TestADeferredFailureDelaysNoOrder(t *testing.T) {
	downDuringCommand(t, "systemd", func(n *node, finish func(context.Context)) {
		n.order("a", policy.TaskStop, 0, 0)
		n.want("a rc 0")
		finish(n.t.Context())
		time.Sleep(2 * restartLimit)
		n.want("a rc 0")
	})
}

func TestFailuresOfBuiltInAgentsAreNotDeferred(t *testing.T) {
	downDuringCommand(t, agents.BuiltIn, func(n *node, _ func(context.Context)) { n.want("noticed a rc 1") })
}

func TestACommandRenewsTheGraceOfACheck(t *testing.T) {
	e, r := &Executor{}, &Recurring{Op: &state.Operation{Class: "systemd"}}
	s, previous := &checkedService{health: check.Health{Good: true}, answered: true}, time.Now().Add(-time.Second)
	if e.renewGrace("a", r, s, false, previous); !s.answered {
		t.Fatal("the grace period was renewed without a command")
	}
	e.ExpectRestarts()(t.Context())
	if e.renewGrace("a", r, s, false, previous); s.answered || s.began.Before(previous) {
		t.Errorf("the grace period was not renewed: %+v", s)
	}
}

func TestAUnitThatTheClusterRunsIsNotUnused(t *testing.T) {
	downDuringCommand(t, "systemd", func(n *node, _ func(context.Context)) {
		called := errors.New("called")
		for unit, want := range map[string]error{"fake": nil, "other": called} {
			got := n.exec.IfUnused(n.t.Context(), "b", agents.Spec{Class: "systemd", Type: unit}, func(context.Context) error { return called })
			if !errors.Is(got, want) {
				n.t.Errorf("%s: got %v, want %v", unit, got, want)
			}
		}
	})
}
