package alert

import (
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// Servers a, b and c are each good (+), failed (-) or without a verdict (a dot).
func TestServersThatChangeTogetherAreOneEvent(t *testing.T) {
	judged := func(marks string) *state.State {
		s := state.New()
		s.Verdicts = map[string]map[string]state.Verdict{"lb": {}}
		for i, mark := range marks {
			if mark != '.' {
				s.Verdicts["lb"][string(rune('a'+i))] = state.Verdict{Good: mark == '+', Why: "503"}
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
