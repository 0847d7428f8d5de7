package health

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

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
		b := statusBuilder{
			state: &state.State{Nodes: map[string]*state.Node{"n1": n, "n2": {}, "n3": {}}},
			out:   &apitypes.Status{Nodes: []apitypes.Node{{NodeView: policy.NodeView{Name: "n1"}}}, Options: apitypes.Switches{Fencing: true}},
		}
		b.state.Config.Policy = &policy.Config{Resources: x.devices}
		if b.unarmed(); (b.out.Nodes[0].Unprotected != "") != x.exposed {
			t.Errorf("%s: unprotected is %q", what, b.out.Nodes[0].Unprotected)
		}
	}
}
