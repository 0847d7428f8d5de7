package api

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// A change of the configuration says what was changed, and the commands that show and undo it.
func TestAChangeOfTheConfigurationIsTold(t *testing.T) {
	f := newFakeDaemon(t, "n1", "n2")
	c := serve(t, f)
	var events []history.Event
	for i, text := range []string{
		alone,
		strings.Replace(alone, `"web" {`, `"shop" {`, 1),
		strings.Replace(alone, `"web" {`, `"shop" {`, 1) + "\noptions { stop-all-resources = true }\n",
	} {
		next := document(text)
		next.Base = int64(i)
		if _, err := c.Commit(t.Context(), next); err != nil {
			t.Fatal(err)
		}
		in := f.State().Config
		events = append(events, history.Event{Kind: history.Change, Version: &state.Version{Version: in.Version, Documents: in.Documents}})
	}
	for i, e := range events {
		events[i] = NewTeller(f).Told(e)
	}
	for i, want := range []string{
		"", "added resource shop; removed resource web; to view the change: crm history diff 1 2; to undo it and all later changes: crm rollback 1",
		"added options; to view the change: crm history diff 2 3; to undo it and all later changes: crm rollback 2",
	} {
		if events[i].Why != want {
			t.Errorf("version %d: %q, want %q", i+1, events[i].Why, want)
		}
	}
}
