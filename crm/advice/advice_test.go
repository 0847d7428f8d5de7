package advice

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/policy"
)

// cluster has two nodes: on n2, in standby, web failed once too often.
func cluster() policy.Input {
	in, online, member := "true", "online", "member"
	node := func(id string, attributes ...policy.Pair) policy.NodeState {
		return policy.NodeState{ID: id, Name: "n" + id, InCCM: &in, Online: &online, Join: &member, Expected: &member, Attributes: []policy.NVSet{{Pairs: attributes}}}
	}
	dummy := func(id string, meta ...policy.Pair) policy.Resource {
		return policy.Resource{ID: id, Kind: policy.Primitive, Class: "ocf", Provider: "pacemaker", Type: "Dummy", Meta: []policy.NVSet{{Pairs: meta}}}
	}
	return policy.Input{
		Now: time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC),
		Config: &policy.Config{
			Options:   []policy.NVSet{{Pairs: []policy.Pair{{Name: "fencing-enabled", Value: "false"}}}},
			Nodes:     []policy.Node{{ID: "1", Name: "n1"}, {ID: "2", Name: "n2", Attributes: []policy.NVSet{{Pairs: []policy.Pair{{Name: "standby", Value: "on"}}}}}},
			Resources: []policy.Resource{dummy("web", policy.Pair{Name: "migration-threshold", Value: "1"}), {ID: "proxies", Kind: policy.Clone, Children: []policy.Resource{dummy("proxy")}}},
			Constraints: []policy.Constraint{
				{Colocation: &policy.Colocation{ID: "web-with-proxy", Resource: "web", With: "proxies", Score: "INFINITY"}},
			},
		},
		Status: &policy.Status{Quorum: true, Nodes: []policy.NodeState{node("1"), node("2", policy.Pair{Name: "fail-count-web#start_0", Value: "1"})}},
	}
}

// TestSmallest: both things in the way are named. The proxies come to n2 by
// themselves, and to move them is not proposed.
func TestSmallest(t *testing.T) {
	in := cluster()
	x, err := policy.Explain(in, "web", "")
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(x.Nodes[1].Why, func(r policy.Reason) bool { return r.Rule == "colocation" }) {
		t.Fatalf("the colocation is not in the way, so this tests nothing:\n%s", x)
	}
	want := []string{"crm node online n2", "crm resource cleanup web"}
	if diff := cmp.Diff(want, Fixes(in, x)["n2"]); diff != "" {
		t.Errorf("the advice differs (-want +got):\n%s", diff)
	}
}

// TestAccess: a node that its fence devices refuse can have a resource once they do not.
func TestAccess(t *testing.T) {
	in := cluster()
	in.Config.Constraints, in.Config.Nodes[1].Attributes = nil, nil
	in.Config.Resources[0].Meta = []policy.NVSet{{Pairs: []policy.Pair{{Name: "requires", Value: "unfencing"}}}}
	in.Config.Options = []policy.NVSet{{Pairs: []policy.Pair{{Name: "have-watchdog", Value: "true"}}}}
	in.Status.Nodes[1].Attributes = []policy.NVSet{{Pairs: []policy.Pair{{Name: policy.AttrUnfencingFailed, Value: "true"}}}}
	x, err := policy.Explain(in, "web", "")
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"fix the problems that the fence devices report for n2 (see crm status)"}
	if diff := cmp.Diff(want, Fixes(in, x)["n2"]); diff != "" {
		t.Errorf("the advice differs (-want +got):\n%s", diff)
	}
}

// TestCarryOutLeavesTheClusterAlone: what is imagined happens to a copy.
func TestCarryOutLeavesTheClusterAlone(t *testing.T) {
	in := cluster()
	for name, do := range map[string]func(*imagined){
		"option":  func(w *imagined) { w.setOption("fencing-enabled", "true") },
		"node":    func(w *imagined) { w.setNode("n2", "standby", "off") },
		"join":    func(w *imagined) { w.nodeJoins("n2") },
		"new":     func(w *imagined) { w.nodeJoins("n3") },
		"move":    func(w *imagined) { w.move("web", "n2") },
		"remove":  func(w *imagined) { w.remove("web-with-proxy") },
		"heal":    func(w *imagined) { w.heal("n2") },
		"let in":  func(w *imagined) { w.letIn("n2") },
		"meta":    func(w *imagined) { w.setMeta("proxies", "clone-max", "9") },
		"cleanup": func(w *imagined) { w.cleanup("web") },
		"enlarge": func(w *imagined) { w.enlarge("n2") },
		"grant":   func(w *imagined) { w.grant("site") },
	} {
		CarryOut(in, Change{Text: name, do: do})
		if diff := cmp.Diff(cluster(), in); diff != "" {
			t.Fatalf("%s changed the real cluster:\n%s", name, diff)
		}
	}
	x, err := policy.Explain(CarryOut(in, Change{Text: "", do: func(w *imagined) { w.setNode("n2", "standby", "off") }}), "web", "n2")
	if err != nil || strings.Contains(x.String(), "standby") {
		t.Errorf("nothing was imagined: %v\n%s", err, x)
	}
}

// A spread is one thing to its author, and an explicit pair is named itself. Nothing else
// is in the way.
func TestWhatIsKeptApart(t *testing.T) {
	for _, c := range []struct{ prefix, score, spread, want string }{
		{"vips-", "-1000", "", "remove c from spread constraint vips (web.hcl:6)"},
		{"apart-", "-1000", "", "remove colocation apart-1 (web.hcl:6)"},
		{"vips-", "-1000", "vips", "crm resource move c n2"},
		{"vips-", "-INFINITY", "vips", "remove c from spread constraint vips (web.hcl:6)"},
	} {
		in := cluster()
		in.Config.Nodes[1].Attributes, in.Config.Resources, in.Config.Constraints = nil, nil, nil
		names := []string{"a", "b", "c"}
		for i, name := range names {
			in.Config.Resources = append(in.Config.Resources, policy.Resource{ID: name, Kind: policy.Primitive, Class: "ocf", Provider: "pacemaker", Type: "Dummy"})
			for _, other := range names[:i] {
				id := c.prefix + other + "-" + name
				if c.prefix == "apart-" {
					id = c.prefix + strconv.Itoa(len(in.Config.Constraints))
				}
				in.Config.Constraints = append(in.Config.Constraints, policy.Constraint{Colocation: &policy.Colocation{
					ID: id, Resource: name, With: other, Score: c.score, Spread: c.spread, Pos: policy.Pos{File: "web.hcl", Line: 6},
				}})
			}
		}
		x, err := policy.Explain(in, "c", "")
		if err != nil {
			t.Fatal(err)
		}
		fixes := Fixes(in, x)
		if got := slices.Compact(slices.Concat(fixes["n1"], fixes["n2"])); !slices.Equal(got, []string{c.want}) {
			t.Errorf("%s: %q, for\n%s", c.prefix, got, x)
		}
	}
}

func TestAFailingScriptIsMendedAndNotIgnored(t *testing.T) {
	in := cluster()
	in.Config.Nodes[1].Attributes = nil
	in.Config.Resources[1].Children[0] = policy.Resource{ID: "up", Kind: policy.Primitive, Class: "holdfast", Type: "track"}
	fails := policy.Condition{Attribute: &policy.AttributeTest{ID: "test", Attribute: "up", Operation: "ne", Value: "passes", HasValue: true}}
	in.Config.Constraints = []policy.Constraint{{Location: &policy.Location{
		ID: "web-up", Resource: "web", Rules: []policy.Rule{{ID: "rule", Score: "-INFINITY", Conditions: []policy.Condition{fails}}},
	}}}
	in.Status.Nodes[1].Attributes = []policy.NVSet{{Pairs: []policy.Pair{{Name: "up", Value: "fails"}}}}
	x, err := policy.Explain(in, "web", "")
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"make sure that the tracked script up runs and passes on n2: crm check up"}
	if diff := cmp.Diff(want, Fixes(in, x)["n2"]); diff != "" {
		t.Errorf("the advice differs (-want +got):\n%s", diff)
	}
}

func TestALocationThatReadsAnAgentsAttributeIsNotRemoved(t *testing.T) {
	for attribute, want := range map[string]string{
		"proxy-status": "wait until the agent of proxy sets proxy-status on n2; location where depends on that attribute",
		"master-proxy": "wait until the agent of proxy changes master-proxy on n2; location where depends on that attribute",
		"pingd":        "wait until the agent of router sets pingd on n2; location where depends on that attribute",
		"rack":         "remove location where",
	} {
		in := cluster()
		in.Config.Resources[1].Meta = []policy.NVSet{{Pairs: []policy.Pair{{Name: "promotable", Value: "true"}}}}
		in.Config.Resources = append(in.Config.Resources, policy.Resource{ID: "router", Kind: policy.Primitive, Class: "holdfast", Type: "ping"})
		lacks := policy.Condition{Attribute: &policy.AttributeTest{ID: "test", Attribute: attribute, Operation: "ne", Value: "1", HasValue: true}}
		in.Config.Constraints = []policy.Constraint{{Location: &policy.Location{
			ID: "where", Resource: "web", Rules: []policy.Rule{{ID: "rule", Score: "-INFINITY", Conditions: []policy.Condition{lacks}}},
		}}}
		in.Status.Nodes[1].Attributes = []policy.NVSet{{Pairs: []policy.Pair{{Name: "master-proxy", Value: "5"}}}}
		x, err := policy.Explain(in, "web", "")
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff([]string{"crm node online n2", want}, Fixes(in, x)["n2"]); diff != "" {
			t.Errorf("%s: the advice differs (-want +got):\n%s", attribute, diff)
		}
	}
}
