package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestWhatIsMountedByHandElsewhereIsNotStopped(t *testing.T) {
	f, c := guardedLab(t, "n1", "n2")
	where := f.on(t, "web")
	other := map[string]string{"n1": "n2", "n2": "n1"}[where]
	f.must(t, state.Command{SetAttribute: &state.SetAttribute{Node: other, Name: fault.AsideAttribute, Value: "web /mnt"}})
	_, move := c.Resource(t.Context(), "web", "move", ResourceRequest{Node: other}, false)
	_, ban := c.Resource(t.Context(), "web", "ban", ResourceRequest{Node: where}, false)
	_, standby := c.Node(t.Context(), where, "standby", NodeRequest{}, false)
	for _, err := range []error{move, ban, standby} {
		if err == nil || !strings.Contains(err.Error(), "web would be interrupted, and could not start again: the disk of web is mounted for writing at /mnt on "+other) {
			t.Error(err)
		}
	}
}

// Without a fence device a restart is held back. A deletion in the same group would make its stops happen.
func TestAStopThatWasHeldBackCountsAsNew(t *testing.T) {
	const spare = `resource "process" "spare" { command = "/bin/spare" }`
	text := guarded + `group "g" {
resource "process" "first" { command = "/bin/first" }
` + spare + `
resource "process" "last" { command = "/bin/last" }
}`
	f, c := guardedLab(t, "n1", "n2")
	commit := func(text string) error { return commitText(t, f, c, text) }
	if err := commit(text); err != nil {
		t.Fatal(err)
	}
	f.must(t, state.Command{SetResource: &state.SetResource{Resource: "power", TargetRole: new("Stopped")}})
	text = strings.Replace(text, "/bin/first", "/bin/changed", 1)
	if err := commit(text); err != nil {
		t.Fatal(err)
	}
	wantWords(t, "the deletion", fmt.Sprint(commit(strings.Replace(text, spare, "", 1))), "last would be interrupted")
	stop, err := c.Resource(t.Context(), "web", "stop", ResourceRequest{}, false)
	if err != nil {
		t.Fatal(err)
	}
	wantWords(t, "a stop", fmt.Sprint(stop.Notes), "web may not start again")
	dry, err := c.Resource(t.Context(), "power", "start", ResourceRequest{}, true)
	if err != nil {
		t.Fatal(err)
	}
	wantWords(t, "the start of the device", fmt.Sprint(dry.Notes), "restarts last, spare, first")
}
