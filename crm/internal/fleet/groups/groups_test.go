package groups

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/nodeset"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestResolve(t *testing.T) {
	st := state.New()
	st.Config.Policy = &policy.Config{
		Nodes:     []policy.Node{{ID: "n1", Name: "n1", Attributes: []policy.NVSet{{Pairs: []policy.Pair{{Name: "rack", Value: "r1"}}}}}},
		Resources: []policy.Resource{{ID: "web", Kind: policy.Primitive}, {ID: "idle", Kind: policy.Primitive}},
		Tags:      []policy.Tag{{ID: "shop", Members: []string{"web", "idle"}}},
	}
	started := &state.ResourceHistory{Records: map[string]policy.OpRecord{"web_last_0": {Operation: policy.TaskStart, Status: policy.OpDone}}}
	st.Nodes["n2"] = &state.Node{Name: "n2", Phase: state.PhaseMember, Lasting: map[string]string{"rack": "r2"}, History: map[string]*state.ResourceHistory{"web": started}}
	st.Nodes["n10"] = &state.Node{Name: "n10", Attributes: map[string]string{"rack": "r2"}}
	st.Settings.Nodes = map[string]state.NodeSetting{"n1": {Standby: true}}
	from := Source{State: st, Failed: []string{"n10", "removed"}, Cluster: apitypes.Cluster{Members: []apitypes.Member{
		{Name: "n1", Voter: true, State: "up"}, {Name: "n10", State: "lost"}, {Name: "n2", Voter: true, State: "up"}, {Name: "w", Voter: true, Witness: true, State: "up"},
	}}}
	for expr, want := range map[string]string{
		"@all":              "n[1-2,10]",
		"@all!@up":          "n10",
		"@voters":           "n[1-2]",
		"@standby,@failed":  "n[1,10]",
		"@web":              "n2",
		"@shop":             "n2",
		"@rack=r2":          "n[2,10]",
		"@rack=r[1-2]&n1*":  "n[1,10]",
		"@idle":             "no node is in @idle now",
		"@wbe":              "there is no group @wbe: did you mean @web?",
		"@all!n11":          "there is no node n11: did you mean n1?",
		"@rack=r3":          "there is no node with rack=r3: did you mean rack=r1?",
		"w":                 "w is a witness: it runs nothing",
		"far\x1b[2]away\nx": "there is no node faraway x",
	} {
		names, err := from.Resolve(expr)
		got := nodeset.Fold(names)
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q gives %q, want %q", expr, got, want)
		}
	}
}
