package alert

import (
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Servers a, b and c are each good (+), failed (-) or without a verdict (a dot). Their clone has
// stopped on those that had failed (f) or were good (g).
func TestServersThatChangeTogetherAreOneEvent(t *testing.T) {
	judged := func(marks string) *state.State {
		s := state.New()
		s.Verdicts = map[string]map[string]state.Verdict{"lb": {}}
		for i, mark := range marks {
			if v, ok := map[rune]state.Verdict{'+': {Good: true}, '-': {Why: "503"}, 'f': {Why: "503", Away: true}, 'g': {Away: true}}[mark]; ok {
				s.Verdicts["lb"][string(rune('a'+i))] = v
			}
		}
		return s
	}
	for _, c := range [][3]string{
		{"...", "+++", ""},
		{"+-+", "+-.", ""},
		{"+++", "--+", "server-failed [a b] []: lb has 1 of 3 servers: a failed: 503; b failed: 503"},
		{"..+", "-++", "server-failed [a] []: lb has 2 of 3 servers: a failed: 503"},
		{"-++", "+-+", "server-failed [b] [a]: lb has 2 of 3 servers: a is healthy again; b failed: 503"},
		{"--+", "---", "servers-lost [c] []: lb has 0 of 3 servers: c failed: 503"},
		{"---", "++-", "server-good [] [a b]: lb has 2 of 3 servers: a is healthy again; b is healthy again"},
		{"+-+", "+fg", ""},
		{"+fg", "+f+", ""},
		{"+fg", "++g", "server-good [] [b]: lb has 2 of 2 servers: b is healthy again"},
		{"+++", "+fg", "server-failed [b] []: lb has 1 of 2 servers: b failed: 503"},
		{"+fg", "+--", "server-failed [c] []: lb has 1 of 3 servers: c failed: 503"},
		{"+-g", "g-g", "servers-lost [] []: lb has 0 of 1 servers: the backend clone has stopped on a"},
		{"g-g", "g-+", "server-good [] [c]: lb has 1 of 2 servers: c is healthy again"},
	} {
		got := ""
		for _, e := range Between(judged(c[0]), judged(c[1])) {
			got += fmt.Sprintf("%s [%s] [%s]: %s", e.Task, e.Failed, e.Good, e.Text)
		}
		if got != c[2] {
			t.Errorf("%s to %s:\n got %s\nwant %s", c[0], c[1], got, c[2])
		}
	}
}

// Server b fails and returns while a, the only other one, is good and gets no connections.
func TestTheLastServerInRotationIsLost(t *testing.T) {
	cluster := func(weight string, set state.ServerSetting, b state.Verdict) *state.State {
		params := []policy.Pair{{Name: "address", Value: "10.0.0.100"}, {Name: "listen", Value: "tcp:80"}, {Name: "server", Value: "a=10.0.1.1*" + weight + " b=10.0.1.2"}}
		s := state.New()
		s.Config.Policy = &policy.Config{Resources: []policy.Resource{
			{ID: "lb", Kind: policy.Primitive, Class: agents.BuiltIn, Type: state.VirtualServerType, Params: []policy.NVSet{{Pairs: params}}},
		}}
		s.Verdicts = map[string]map[string]state.Verdict{"lb": {"a": {Good: true}, "b": b}}
		s.Settings.Servers = map[string]map[string]state.ServerSetting{"lb": {"a": set}}
		return s
	}
	good, failed := state.Verdict{Good: true}, state.Verdict{Why: "503"}
	none, drained, weighted := state.ServerSetting{}, state.ServerSetting{Drain: state.ServerDrain{On: true}}, state.ServerSetting{Weight: state.ServerWeight{On: true, Value: 1}}
	for name, c := range map[string]struct {
		before, after *state.State
		want          string
	}{
		"a is drained":         {cluster("1", drained, good), cluster("1", drained, failed), ServersLost},
		"a has the weight 0":   {cluster("0", none, good), cluster("0", none, failed), ServersLost},
		"a was given a weight": {cluster("0", weighted, good), cluster("0", weighted, failed), ServerFailed},
		"b returns":            {cluster("0", none, failed), cluster("0", none, good), ServerGood},
		"a is made ready":      {cluster("1", drained, failed), cluster("1", none, failed), ServerGood},
		"without an outage":    {cluster("1", drained, good), cluster("1", none, good), ""},
	} {
		got := ""
		for _, e := range servers(c.before, c.after) {
			got += e.Task
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
