package health

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// The status goes by the latest use of a node's devices, whether a test or a fencing.
func TestTheLastTrialOfFencingCounts(t *testing.T) {
	failed := func(at int64) state.FenceRecord { return state.FenceRecord{Target: "n1", Ended: at, Error: "refused"} }
	ended := func(at int64, class fencing.Class) state.FenceRecord {
		return state.FenceRecord{Target: "n1", Ended: at, OK: true, Receipt: &fencing.Receipt{Class: class}}
	}
	test := func(at int64, ok bool) []state.FenceTest {
		return []state.FenceTest{{Target: "n1", At: at, Asked: []string{"n2"}, Answers: map[string]state.TestAnswer{"n2": {OK: ok}}}}
	}
	for what, c := range map[string]struct {
		log   []state.FenceRecord
		tests []state.FenceTest
		want  string
	}{
		"nothing was tried":             {nil, nil, "was never tested"},
		"a failure after a good test":   {[]state.FenceRecord{failed(2)}, test(1, true), "failed its last attempt"},
		"and then the node rebooted":    {[]state.FenceRecord{failed(2), ended(3, fencing.Rebooted)}, nil, "failed its last attempt"},
		"a failed test after a fencing": {[]state.FenceRecord{ended(1, fencing.Power)}, test(2, false), "failed its last test"},
		"a fencing by earlier devices":  {[]state.FenceRecord{ended(2, fencing.Power)}, test(1, false), "since its devices were changed"},
	} {
		b := &report.Builder{
			State: &state.State{Nodes: map[string]*state.Node{"n1": {}, "n2": {}}, FenceLog: c.log, FenceTests: c.tests},
			Out:   &apitypes.Status{Nodes: []apitypes.Node{{NodeView: policy.NodeView{Name: "n1"}}}, Options: apitypes.Switches{Fencing: true}},
		}
		if fenceTrials(b); len(b.Found) != 1 || !strings.Contains(b.Found[0].Text, c.want) {
			t.Errorf("%s: %q, want %q", what, b.Found, c.want)
		}
		if why := b.Out.Nodes[0].Unprotected; (why != "") != strings.HasPrefix(c.want, "failed") {
			t.Errorf("%s: unprotected is %q", what, why)
		}
	}
}

func TestAWatchdogThatDoesNotRunProtectsNobody(t *testing.T) {
	device := func(agent string) policy.Resource {
		return policy.Resource{ID: agent, Kind: policy.Primitive, Class: "stonith", Type: agent, Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "pcmk_host_list", Value: "n1"}}}}}
	}
	for what, x := range map[string]struct {
		devices []policy.Resource
		armedMS int64
		exposed bool
	}{
		"not armed":             {[]policy.Resource{device("watchdog")}, 0, true},
		"armed":                 {[]policy.Resource{device("watchdog")}, 5000, false},
		"beside a power switch": {[]policy.Resource{device("watchdog"), device("ipmi")}, 0, false},
	} {
		n := &state.Node{Phase: state.PhaseMember}
		n.Watchdog.TimeoutMS = x.armedMS
		b := &report.Builder{
			State: &state.State{Nodes: map[string]*state.Node{"n1": n, "n2": {}, "n3": {}}},
			Out:   &apitypes.Status{Nodes: []apitypes.Node{{NodeView: policy.NodeView{Name: "n1"}}}, Options: apitypes.Switches{Fencing: true}},
		}
		b.State.Config.Policy = &policy.Config{Resources: x.devices}
		if unarmedWatchdogs(b); (b.Out.Nodes[0].Unprotected != "") != x.exposed {
			t.Errorf("%s: unprotected is %q", what, b.Out.Nodes[0].Unprotected)
		}
	}
}
