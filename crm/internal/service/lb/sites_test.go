package lb

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestASiteHasTheAddressesOfItsGroupAndTheNodesOfItsClone(t *testing.T) {
	vip := func(ip string, more ...policy.Pair) policy.Resource {
		return policy.Resource{ID: ip, Class: agents.BuiltIn, Type: "vip", Params: []policy.NVSet{{Pairs: append(more, policy.Pair{Name: "ip", Value: ip})}}}
	}
	st := state.New()
	st.Config.Policy = &policy.Config{Resources: []policy.Resource{
		{ID: "lb"},
		{ID: "front", Kind: policy.Group, Children: []policy.Resource{vip("10.0.0.100/24", policy.Pair{Name: "mac"}), vip("10.0.1.100")}},
		vip("10.0.1.200"),
		{ID: "all", Kind: policy.Clone, Children: []policy.Resource{{ID: "app"}}},
	}}
	v := View{State: st, Addresses: map[string][]string{"n1": {"10.0.0.1:7413"}, "n2": {"10.0.0.2:7413"}}}
	sites := v.Sites(slices.Values([]policy.Action{
		{Resource: "lb", Node: "n1", Class: agents.BuiltIn, Type: state.VirtualServerType, Params: map[string]string{"address": "10.0.0.100", "servers": "all"}},
		{Resource: "app:0", Node: "n2"},
	}))
	const want = "map[n1:[{lb map[address:10.0.0.100 servers:all] [{n2 10.0.0.2 0 1}] [10.0.0.100 10.0.1.100] [10.0.0.100] []}]]"
	if got := fmt.Sprint(sites); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
