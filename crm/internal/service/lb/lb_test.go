package lb

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestANodeWhoseInstanceHasFailedIsAFailedServer(t *testing.T) {
	now := time.Unix(10000, 0)
	failedAgo := func(seconds int64) *state.Node {
		return &state.Node{Phase: state.PhaseMember, Failures: map[string]state.Failure{"app#start_0": {Count: 1, Last: now.Unix() - seconds, Reason: "bad"}}}
	}
	for name, c := range map[string]struct {
		node         *state.Node
		cause, shown string
	}{
		"stopped on purpose": {&state.Node{Phase: state.PhaseMember}, "", ""},
		"shut down":          {&state.Node{Phase: state.PhaseDown}, "", ""},
		"failed":             {failedAgo(1), "app has failed there: bad", "app has failed there: bad"},
		"good since then":    {failedAgo(30), "", "app has failed there: bad"},
		"fenced":             {&state.Node{Phase: state.PhaseDown, Fenced: true}, "its node is lost", "its node is lost"},
	} {
		params := []policy.Pair{{Name: "address", Value: "10.0.0.100"}, {Name: "listen", Value: "tcp:80"}, {Name: "servers", Value: "all"}}
		st := state.New()
		st.Config.Policy = &policy.Config{Resources: []policy.Resource{
			{ID: "lb", Kind: policy.Primitive, Class: agents.BuiltIn, Type: state.VirtualServerType, Params: []policy.NVSet{{Pairs: params}}},
			{ID: "all", Kind: policy.Clone, Children: []policy.Resource{{ID: "app", Kind: policy.Primitive}}},
		}}
		st.Nodes["n1"] = c.node
		st.Verdicts = map[string]map[string]state.Verdict{"lb": {"n1": {Good: true, Since: now.UnixMilli() - 20000}}}
		v := View{State: st, Now: now, Addresses: map[string][]string{"n1": {"10.0.0.11:7413"}}}
		if got := v.Settings("lb")["n1"].Trouble; got != c.cause {
			t.Errorf("%s: the director hears %q, want %q", name, got, c.cause)
		}
		st.Verdicts["lb"]["n1"] = state.Verdict{Away: true, Why: "some failure"}
		s, _ := v.InUse(v.Find("lb"))
		servers := v.Status("lb", s).Servers
		if len(servers) > 0 != (c.shown != "") || len(servers) > 0 && (servers[0].State != balance.Failed || servers[0].Reason != c.shown) {
			t.Errorf("%s: the status has %+v, want %q", name, servers, c.shown)
		}
	}
}

func TestAnInstanceThatIsStoppedForAFailureIsNoServer(t *testing.T) {
	for rc, want := range map[int64]int{0: 1, 1: 0} {
		st := state.New()
		st.Config.Policy = &policy.Config{Resources: []policy.Resource{{ID: "all", Kind: policy.Clone, Children: []policy.Resource{{ID: "app", Kind: policy.Primitive}}}}}
		st.Nodes["n1"] = &state.Node{Phase: state.PhaseMember, History: map[string]*state.ResourceHistory{"app": {
			Last: &policy.Action{Task: policy.TaskStart},
			Records: map[string]policy.OpRecord{
				"app_last_0":       {Operation: policy.TaskStart, CallID: 1},
				"app_monitor_1000": {Operation: policy.TaskMonitor, CallID: 2, IntervalMS: 1000, RC: rc},
			},
		}}}
		v := View{State: st, Addresses: map[string][]string{"n1": {"10.0.0.11:7413"}}}
		before := len(v.Instances("all"))
		st.Pending = map[string]*state.Operation{"3.0": {Node: "n1", Action: policy.Action{Task: policy.TaskStop, HistoryID: "app"}}}
		if during := len(v.Instances("all")); before != 1 || during != want {
			t.Errorf("after a monitor's %d there are %d servers, and %d during the stop", rc, before, during)
		}
	}
}
