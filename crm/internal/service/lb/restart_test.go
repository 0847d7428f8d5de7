package lb

import (
	"net/netip"
	"testing"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestWhetherTheAddressStaysInARestart(t *testing.T) {
	o := Outlook{View: View{State: state.New()}}
	params := []policy.NVSet{{Pairs: []policy.Pair{{Name: "ip", Value: "10.0.0.100/24"}}}}
	o.State.Config.Policy = &policy.Config{Resources: []policy.Resource{{ID: "ip", Kind: policy.Primitive, Params: params}}}
	s := balance.Service{Address: netip.MustParseAddr("10.0.0.100")}
	for stopped, want := range map[string]bool{"lb": true, "ip": false} {
		if got := o.addressStays(s, []policy.Action{{Task: policy.TaskStop, Resource: stopped}}); got != want {
			t.Errorf("with a stop of %s: %v", stopped, got)
		}
	}
}
