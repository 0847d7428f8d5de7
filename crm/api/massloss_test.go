package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestStatusAndExplanationReportSlowedFencing(t *testing.T) {
	var names []string
	for i := range 16 {
		names = append(names, fmt.Sprint("n", i+1))
	}
	f := newFakeDaemon(t, names...)
	config := &policy.Config{Resources: []policy.Resource{{
		ID: "power", Kind: policy.Primitive, Class: "stonith", Type: "fence_test",
		Params: []policy.NVSet{{ID: "params", Pairs: []policy.Pair{{Name: "pcmk_host_list", Value: strings.Join(names, " ")}}}},
	}}}
	for _, node := range []string{"n1", "n7"} {
		config.Resources = append(config.Resources, policy.Resource{ID: "on-" + node, Kind: policy.Primitive, Class: "ocf", Provider: "test", Type: "Dummy"})
		config.Constraints = append(config.Constraints, policy.Constraint{Location: &policy.Location{ID: "at-" + node, Resource: "on-" + node, Node: node, Score: "100"}})
	}
	f.must(t, state.Command{SetConfig: &state.SetConfig{Policy: config}})
	f.executePlan()
	for i, node := range names[1:7] {
		f.apply(state.Command{Lost: &state.Lost{Node: node, Boot: f.State().Nodes[node].Boot}})
		st, err := serve(t, f).Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if slices.ContainsFunc(st.Findings, func(f apitypes.Finding) bool { return f.Code == health.FencingSlowed }) != (i+1 == 6) {
			t.Errorf("with %d lost nodes: %v", i+1, st.Findings)
		}
	}
	for resource, want := range map[string][]string{"on-n1": nil, "on-n7": {
		"over a third of the nodes fell silent, so fencing is limited to 2 nodes every 10s (6 waiting); check the network",
		"on-n7 waits for the fencing of n7; to fence a node now: crm node fence n7",
	}} {
		x, err := serve(t, f).Explain(t.Context(), resource, "")
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(x.Caveats, want) {
			t.Errorf("%s: %q, want %q", resource, x.Caveats, want)
		}
	}
}
