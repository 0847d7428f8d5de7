package history

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestReasonsReadWithoutThePlan(t *testing.T) {
	s := state.New()
	s.Config.Policy = &policy.Config{Resources: []policy.Resource{
		{ID: "web", Kind: policy.Group, Children: []policy.Resource{{ID: "fs", Kind: policy.Primitive}, {ID: "nginx", Kind: policy.Primitive}}},
		{ID: "ip", Kind: policy.Primitive},
	}}
	s.Settings.Moves = map[string]state.Move{"nginx": {Resource: "nginx", Node: "n1", By: "root@n2"}}
	s.Clock, s.Settings.Rules = 101_000, []state.ManualRule{{Resource: "ip", Node: "n3", Score: "-INFINITY", Expires: 100}}
	for _, x := range []struct{ task, resource, node, rule, text, want string }{
		{"stop", "fs", "n3", "placement", "n1 scores INFINITY, n3 300", "nginx is being moved to n1 by root@n2"},
		{"start", "fs", "n1", "location", "preferred by location l (score 50)", "nginx is being moved to n1 by root@n2"},
		{"stop", "nginx", "n3", "colocation", "must be with fs, which is on n1", "nginx is being moved to n1 by root@n2"},
		{"start", "fs", "n2", "location", "preferred by location l (score 50)", "preferred by location l (score 50)"},
		{"stop", "fs", "n3", "standby", "node n3 is in standby", "node n3 is in standby"},
		{"stop", "ip", "n3", "placement", "n1 scores 500, n3 100", "n1 is preferred to n3 (score 500 against 100)"},
		{"start", "ip", "n2", "placement", "no node scores better than n2 (0)", "it is to run, and was not running"},
		{"start", "ip", "n3", "placement", "no node scores better than n3 (0)", "the ban from n3 has run out"},
		{"start", "ip", "n2", "requires", "db has to be promoted", "it waited for the promotion of db"},
		{"start", "db:1", "n2", "node-lost", "node db is unclean", "it is to run, and was not running"},
		{"demote", "db:1", "n2", "promotion", "db:0 is preferred on n1", "the promoted role goes to n1"},
	} {
		a := &policy.Action{Task: x.task, Resource: x.resource, Node: x.node, Reasons: []policy.Reason{{Rule: x.rule, Object: "db", Text: x.text}}}
		if got := reasons(s, a); got != x.want {
			t.Errorf("%s of %s on %s: %q, want %q", x.task, x.resource, x.node, got, x.want)
		}
	}
	n := &state.Node{Failures: map[string]state.Failure{"db#stop_0": {}}}
	if got := whyFenced(n, "db:0 failed there"); got != "db could not be stopped there" {
		t.Error(got)
	}
}
