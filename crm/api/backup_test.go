package api

import (
	"strings"
	"testing"
)

// A backup has a ban for a node that has not joined the new cluster. The restore says that it is left out.
func TestRestoreNamesWhatItLeavesOut(t *testing.T) {
	old := serve(t, newFakeDaemon(t, "n1", "n2"))
	if _, err := old.Commit(t.Context(), document(stack)); err != nil {
		t.Fatal(err)
	}
	if _, err := old.Resource(t.Context(), "service", "ban", ResourceRequest{Node: "n2"}, false); err != nil {
		t.Fatal(err)
	}
	backup, err := old.Backup(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for nodes, warns := range map[string]bool{"n1": true, "n1 n2": false} {
		change, err := serve(t, newFakeDaemon(t, strings.Fields(nodes)...)).Restore(t.Context(), backup, true)
		if err != nil || strings.Contains(strings.Join(change.Notes, " "), "n2 has not joined") != warns {
			t.Errorf("with %s: %+v, %v", nodes, change, err)
		}
	}
}
