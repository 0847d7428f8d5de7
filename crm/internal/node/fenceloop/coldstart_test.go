package fenceloop

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// The cluster has started cold without n2. Its device is only queried, and only a loss of power is recorded.
func TestANodeThatIsOffAtAColdStartIsNotSwitched(t *testing.T) {
	for script, want := range map[string]string{
		"log-entry; wait 10s; confirmed power":                                "Fence Proceed Propose",
		"log-entry; wait 10s; confirmed rebooted":                             "Fence Proceed",
		"log-entry; wait 10s; done Fence error=on; wait 2s; confirmed power":  "Fence Fence Proceed Propose",
		"log-entry; wait 10s; order-fencing executor=n3":                      "Fence Cancel",
		"log-entry; wait 10s; n2-heard boot=2; done Fence error=on; wait 1m":  "Fence Cancel",
		"log-entry; wait 10s; done Fence error=on; n2-heard boot=2; wait 10s": "Fence",
		"log-entry; wait 9s":            "",
		"maintenance; wait 10s":         "",
		"log-entry booted=20; wait 40s": "", // an "off" could still date from before that boot
		"log-entry booted=20; wait 41s": "Fence",
	} {
		var out strings.Builder
		s := newStory(t, &out)
		n2 := s.in.State.Nodes["n2"]
		s.in.View.Leading, n2.Phase, n2.ColdStart = true, state.PhaseLost, 1
		for line := range strings.SplitSeq(script, ";") {
			words := strings.Fields(line)
			a := parseArgs(words[1:])
			if n2.History == nil {
				a["booted"] = cmp.Or(a["booted"], "900")
				probe := policy.OpRecord{LastChange: epoch.Unix() - int64(a.number("booted"))}
				n2.History = map[string]*state.ResourceHistory{"web": {Records: map[string]policy.OpRecord{"web_last_0": probe}}}
			}
			s.run(words[0], a)
		}
		var effects []string
		for line := range strings.Lines(out.String()) {
			words := strings.Fields(line)
			if effects = append(effects, words[1]); words[1] == "Fence" && !slices.Contains(words, "status-only=true") {
				t.Errorf("%s: the node is switched: %s", script, line)
			}
		}
		if got := strings.Join(effects, " "); got != want {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
}
