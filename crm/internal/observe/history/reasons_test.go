package history

import (
	"fmt"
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
	for _, x := range []struct {
		task, resource, node string
		why                  policy.Reason
		want                 string
	}{
		{"stop", "fs", "n3", policy.Reason{Rule: "placement", Case: policy.CaseOutscored, Object: "n1", Text: "n1 scores INFINITY, n3 300"}, "nginx is being moved to n1 by root@n2"},
		{"start", "fs", "n1", policy.Reason{Rule: "location", Text: "preferred by location l (score 50)"}, "nginx is being moved to n1 by root@n2"},
		{"stop", "nginx", "n3", policy.Reason{Rule: "colocation", Text: "must be with fs, which is on n1"}, "nginx is being moved to n1 by root@n2"},
		{"start", "fs", "n2", policy.Reason{Rule: "location", Text: "preferred by location l (score 50)"}, "preferred by location l (score 50)"},
		{"stop", "fs", "n3", policy.Reason{Rule: "standby", Text: "node n3 is in standby"}, "node n3 is in standby"},
		{"stop", "ip", "n3", policy.Reason{Rule: "placement", Case: policy.CaseOutscored, Object: "n1", Text: "n1 scores 500, n3 100"}, "n1 is preferred (n1 scores 500, n3 100)"},
		{"start", "ip", "n2", policy.Reason{Rule: "placement", Case: policy.CaseNotRunning, Text: "no node scores better than n2 (0)"}, "it should run, and was not running"},
		{"start", "ip", "n3", policy.Reason{Rule: "placement", Case: policy.CaseNotRunning, Text: "no node scores better than n3 (0)"}, "the ban from n3 has expired"},
		{"start", "ip", "n2", policy.Reason{Rule: "requires", Case: policy.CasePromote, Object: "db", Text: "db has to be promoted"}, "it waited for the promotion of db"},
		{"start", "db:1", "n2", policy.Reason{Rule: "node-lost", Case: policy.CaseUnclean, Object: "n1", Text: "node n1 is unclean"}, "it should run, and was not running"},
		{"demote", "db:1", "n2", policy.Reason{Rule: "promotion", Case: policy.CasePromotedOn, Object: "db:0", Node: "n1", Text: "db:0 is preferred on n1"}, "the promoted role goes to n1"},
	} {
		inFormat8 := x.why
		inFormat8.Case, inFormat8.Node = "", ""
		for _, why := range []policy.Reason{x.why, inFormat8} {
			if got := reasons(s, &policy.Action{Task: x.task, Resource: x.resource, Node: x.node, Reasons: []policy.Reason{why}}); got != x.want {
				t.Errorf("%s of %s on %s for %+v: %q, want %q", x.task, x.resource, x.node, why, got, x.want)
			}
		}
	}
	n := &state.Node{Name: "n1", Boot: 1, Failures: map[string]state.Failure{"db:0#stop_0": {}}}
	if got := failedStop(s, n); got != "" {
		t.Errorf("without a fencing for it: %s", got)
	}
	s.FencedFor = []state.FencedFor{{Cause: "db", Node: "n1", Boot: 1}}
	if got := failedStop(s, n); got != "db could not be stopped there" {
		t.Error(got)
	}
}

// The history is written in the loop that sends the heartbeats, and again at each start of a daemon.
func TestManyFailedStopsCostOneReadingOfARemoval(t *testing.T) {
	s, n := state.New(), &state.Node{Name: "n1", Boot: 1, Failures: map[string]state.Failure{}}
	for i := range 100 {
		name := fmt.Sprint("v", i)
		s.Removed = append(s.Removed, state.Remains{Gone: []string{name}, Resources: []policy.Resource{{ID: name, Kind: policy.Primitive}}})
		s.FencedFor = append(s.FencedFor, state.FencedFor{Cause: "other", Node: "n1", Boot: 1})
		n.Failures[name+"#stop_0"] = state.Failure{Count: 1}
	}
	reading := testing.AllocsPerRun(1, func() { s.InForce() })
	if all := testing.AllocsPerRun(1, func() { failedStop(s, n) }); all > 2*reading {
		t.Errorf("%.0f allocations, and one reading has %.0f", all, reading)
	}
}
