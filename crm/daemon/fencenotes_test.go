package daemon

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// TestFencingNotes: a note is read by the next daemon, whatever the state directory is
// called. A damaged one, or one that names another target than its file does, is removed.
func TestFencingNotes(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state[1]")
	for _, err := range []error{
		os.Mkdir(dir, 0o700),
		writeNote(dir, state.Fencing{Target: "n2", Boot: 7}),
		writeNote(dir, state.Fencing{Target: "n3", Boot: 1}),
		removeNote(dir, "n3"),
		removeNote(dir, "n3"),
		os.WriteFile(notePath(dir, "n4"), []byte(`{"tar`), 0o600),
		os.WriteFile(notePath(dir, "n5"), []byte(`{"target":"n2"}`), 0o600),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if notes := readNotes(dir); len(notes) != 1 || notes[0].Target != "n2" || notes[0].Boot != 7 {
		t.Errorf("notes: %+v", notes)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 1 || left[0].Name() != "shot-n2.json" {
		t.Errorf("files left: %v, %v", left, err)
	}
}
