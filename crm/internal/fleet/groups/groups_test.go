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
		"@idle":             "@idle currently contains no nodes",
		"@wbe":              "there is no group @wbe: did you mean @web?",
		"@all!n11":          "there is no node n11: did you mean n1?",
		"@rack=r3":          "there is no node with rack=r3: did you mean rack=r1?",
		"w":                 "w is a witness and cannot run commands or resources",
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

func TestGroupsAndTemplatesAgreeOnAttributes(t *testing.T) {
	rack := func(score, value string, rules ...policy.Rule) policy.NVSet {
		return policy.NVSet{Score: score, Rules: rules, Pairs: []policy.Pair{{Name: "rack", Value: value}}}
	}
	for name, c := range map[string]struct {
		sets    []policy.NVSet
		lasting map[string]string
	}{
		"later set":       {sets: []policy.NVSet{rack("", "wrong"), rack("", "right")}},
		"higher score":    {sets: []policy.NVSet{rack("1", "wrong"), rack("9", "right"), rack("", "wrong")}},
		"set with a rule": {sets: []policy.NVSet{rack("", "right"), rack("9", "wrong", policy.Rule{})}},
		"reference":       {sets: []policy.NVSet{{Pairs: []policy.Pair{{ID: "p", Name: "row", Value: "right"}, {IDRef: "p", Name: "rack"}}}}},
		"permanent":       {[]policy.NVSet{rack("INFINITY", "wrong")}, map[string]string{"rack": "right"}},
	} {
		st := state.New()
		st.Config.Policy = &policy.Config{Nodes: []policy.Node{{ID: "n1", Name: "n1", Attributes: c.sets}}}
		st.Nodes["n1"] = &state.Node{Name: "n1", Lasting: c.lasting}
		group, template := Source{State: st}.attribute("rack")["n1"], st.FileFacts(nil)["n1"].Node.Attr["rack"]
		if group != "right" || template != "right" {
			t.Errorf("%s: groups see %q and templates see %q", name, group, template)
		}
	}
}
