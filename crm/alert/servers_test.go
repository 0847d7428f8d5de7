package alert

import (
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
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
		{"-++", "+-+", "server-failed [b] [a]: lb has 2 of 3 servers: a is good again; b failed: 503"},
		{"--+", "---", "servers-lost [c] []: lb has 0 of 3 servers: c failed: 503"},
		{"---", "++-", "server-good [] [a b]: lb has 2 of 3 servers: a is good again; b is good again"},
		{"+-+", "+fg", ""},
		{"+fg", "+f+", ""},
		{"+fg", "++g", "server-good [] [b]: lb has 2 of 2 servers: b is good again"},
		{"+++", "+fg", "server-failed [b] []: lb has 1 of 2 servers: b failed: 503"},
		{"+fg", "+--", "server-failed [c] []: lb has 1 of 3 servers: c failed: 503"},
		{"+-g", "g-g", "servers-lost [] []: lb has 0 of 1 servers: its clone has stopped on a"},
		{"g-g", "g-+", "server-good [] [c]: lb has 1 of 2 servers: c is good again"},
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

func TestTheLastServerInRotationIsLost(t *testing.T) {
	before, after := state.New(), state.New()
	before.Verdicts = map[string]map[string]state.Verdict{"lb": {"a": {Good: true}, "b": {Good: true}}}
	after.Verdicts = map[string]map[string]state.Verdict{"lb": {"a": {Good: true}, "b": {Why: "503"}}}
	after.Settings.Servers = map[string]map[string]state.ServerSetting{"lb": {"a": {Drain: state.ServerDrain{On: true}}}}
	if got := servers(before, after); len(got) != 1 || got[0].Task != ServersLost {
		t.Errorf("%+v", got)
	}
}
