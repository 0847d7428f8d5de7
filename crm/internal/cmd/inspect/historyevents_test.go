package inspect

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
)

// TestCrashLoopIsToldOnce: what happens again and again does not push away all else.
func TestCrashLoopIsToldOnce(t *testing.T) {
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	var events []history.Event
	add := func(what, why string) {
		at = at.Add(time.Second)
		events = append(events, history.Event{At: at, By: "n1", What: what, Why: why})
	}
	add("started db on n1", "")
	for range 20 {
		add("web failed on n1: not running", "")
		add("stopped web on n1", "web failed")
		add("started web on n1", "")
	}
	add("db failed on n1: not running", "")
	want := `2026-03-01 12:00:01 UTC  n1  started db on n1
2026-03-01 12:00:02 UTC  n1  web failed on n1: not running
2026-03-01 12:00:03 UTC  n1  stopped web on n1: web failed
2026-03-01 12:00:04 UTC  n1  started web on n1
2026-03-01 12:01:01 UTC      … these 3 lines, 19 times more
2026-03-01 12:01:02 UTC  n1  db failed on n1: not running
`
	if got := eventsText(events); got != want {
		t.Errorf("%s", got)
	}
	if got := eventsText(events[1:3]); strings.Contains(got, "more") {
		t.Error(got)
	}
}

// TestMoreEventsAreAnnounced: a list that is cut says so, with the command that shows more of the same.
func TestMoreEventsAreAnnounced(t *testing.T) {
	cmd := newHistoryEvents(&console.App{})
	for name, value := range map[string]string{"since": "2026-03-01 22:00", "node": "n2"} {
		if err := cmd.Flags().Set(name, value); err != nil {
			t.Fatal(err)
		}
	}
	want := "Showing the newest 50 events. To see older events: events --since \"2026-03-01 22:00\" --node n2 --limit 200\n"
	if got := moreEvents(cmd, 50); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
