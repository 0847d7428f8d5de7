package executor

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestOrdersThatAreOutdated(t *testing.T) {
	order := func(task string, index uint64) *state.Operation {
		return &state.Operation{Index: index, Action: policy.Action{Task: task}}
	}
	a := &Alone{}
	if a.Voids(order("start", 5)) {
		t.Error("nothing was ended alone")
	}
	a.Begins()
	a.Begins()
	a.Heard(7)
	for _, c := range []struct {
		what string
		op   *state.Operation
		void bool
	}{
		{"a start while something is being ended", order("start", 9), true},
		{"a promotion", order("promote", 9), true},
		{"a stop", order("stop", 9), false},
		{"a look", order("monitor", 9), false},
	} {
		if got := a.Voids(c.op); got != c.void {
			t.Errorf("%s: void %t", c.what, got)
		}
	}
	a.Heard(8)
	if a.Busy() || !a.Voids(order("start", 8)) || a.Voids(order("start", 9)) {
		t.Error("what was ordered before the log heard of the last end is void, and nothing else")
	}
}

func TestNotificationsWithoutAMajorityAreNotToldToTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, 1, fake.New(), state.New())
		end := func(task string) {
			n.exec.End(t.Context(), policy.Action{Task: task, Resource: "a", TimeoutMS: 1000, Class: "holdfast", Type: "fake"})
		}
		n.order("a", policy.TaskStart, 0, 0)
		synctest.Wait()
		end(policy.TaskNotify)
		n.want("a rc 0")
		end(policy.TaskStop)
		end(policy.TaskNotify) // from a plan that does not know of the stop
		end(policy.TaskDemote)
		n.want("a rc 0", "noticed a rc 7")
		if got := n.agent.History(); strings.Count(got, "notify a") != 1 || strings.Contains(got, "demote a") {
			t.Fatalf("agent ran:\n%s", got)
		}
	})
}

// The last node of a cluster that is shut down stops its resources without a majority.
func TestTheNextDaemonReportsWhatWasEndedAlone(t *testing.T) {
	for _, c := range []struct {
		what, ends string
		byHand     bool
		last       string
	}{
		{"stopped", policy.TaskStop, false, policy.TaskStop},
		{"demoted", policy.TaskDemote, false, policy.TaskDemote},
		{"stopped, and promoted again by hand", policy.TaskStop, true, policy.TaskPromote},
	} {
		dir := t.TempDir()
		synctest.Test(t, func(t *testing.T) {
			n := unsyncedNode(t, 1, fake.New(), state.New(), dir)
			n.sync()
			for _, task := range []string{policy.TaskStart, policy.TaskPromote} {
				n.order("a", task, 0, 0)
				synctest.Wait()
			}
			n.down = true
			for _, task := range slices.Compact([]string{policy.TaskDemote, c.ends}) {
				n.exec.End(t.Context(), policy.Action{Task: task, Resource: "a", TimeoutMS: 1000, Class: "holdfast", Type: "fake"})
			}
			n.exec.Close()
			if c.byHand {
				for _, action := range []agents.Action{agents.Start, agents.Promote} {
					n.agent.Run(t.Context(), agents.Request{Resource: "a", Action: action, Timeout: time.Second})
				}
			}
			next := unsyncedNode(t, 2, n.agent, n.s, dir)
			next.order("a", policy.TaskMonitor, 1000, int(agents.RunningMaster))
			synctest.Wait()
			me := next.s.Nodes["n1"]
			if last, _ := me.History["a"].LastRecord("a"); last.Operation != c.last || len(me.Failures) > 0 {
				t.Errorf("%s: the last operation is %s, the failures are %v", c.what, last.Operation, me.Failures)
			}
		})
	}
}

func TestASlowStopWithoutQuorumDelaysOnlyRelatedStarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := state.New()
		s.Config.Policy = &policy.Config{
			Resources: []policy.Resource{{ID: "disk", Template: "disks"}, {ID: "db"}, {ID: "web"}, {ID: "address"}},
			Constraints: []policy.Constraint{
				{Order: &policy.Order{First: "disk", Then: "db"}},
				{Order: &policy.Order{First: "disks", Then: "web"}},
			},
		}
		n := newNode(t, 1, fake.New(), s)
		n.order("disk", policy.TaskStart, 0, 0)
		synctest.Wait()
		n.agent.Script("disk", agents.Stop, fake.Answer{Delay: time.Minute})
		go n.exec.End(t.Context(), policy.Action{Task: policy.TaskStop, Resource: "disk", TimeoutMS: 100_000, Class: "holdfast", Type: "fake"})
		synctest.Wait()
		for _, name := range []string{"db", "web", "address"} {
			n.order(name, policy.TaskStart, 0, 0)
		}
		n.want("disk rc 0", "address rc 0")
		time.Sleep(2 * time.Minute)
		if got, want := n.agent.History(), "start disk -> ok\nstart address -> ok\nstop disk -> ok\n"; got != want {
			t.Errorf("agent ran:\n%swant:\n%s", got, want)
		}
	})
}

// The run directory was emptied too, so only a probe finds the address. A resource that does not run is not stopped.
func TestADaemonWithoutRecordsStopsWhatItFinds(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		n := unsyncedNode(t, 2, fake.New(), state.New(), dir)
		n.agent.Set("address", fake.Started)
		n.exec.Find(t.Context(), []policy.Action{{Resource: "disk", Task: policy.TaskMonitor}, {Resource: "address", Task: policy.TaskMonitor}})
		n.exec.EndAll(t.Context())
		if got := n.agent.History(); strings.Count(got, "stop ") != 1 || n.agent.State("address") == fake.Started {
			t.Errorf("agent ran:\n%s", got)
		}
	})
}

// A boot that was fenced cannot join, and the log has forgotten its resources.
func TestADaemonThatNeverJoinedStopsItsPredecessorsResources(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		n := unsyncedNode(t, 1, fake.New(), state.New(), dir)
		for _, name := range []string{"disk", "db", "web"} {
			n.order(name, policy.TaskStart, 0, 0)
			synctest.Wait()
		}
		n.exec.Close()
		next := unsyncedNode(t, 2, n.agent, state.New(), dir)
		next.exec.EndAll(t.Context())
		next.exec.EndAll(t.Context())
		if got := n.agent.History(); !strings.HasSuffix(got, "start web -> ok\nstop web -> ok\nstop db -> ok\nstop disk -> ok\n") {
			t.Errorf("agent ran:\n%s", got)
		}
	})
}
