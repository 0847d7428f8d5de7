package daemon

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/google/renameio/v2"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// A fencing note is a file in the state directory which says that a node may have been
// switched off. Package fenceloop decides when one is written and removed.
const notePrefix, noteSuffix = "shot-", ".json"

func notePath(dir, target string) string { return filepath.Join(dir, notePrefix+target+noteSuffix) }

func writeNote(dir string, f state.Fencing) error {
	data, err := json.Marshal(f)
	if err != nil {
		return err
	}
	return renameio.WriteFile(notePath(dir, f.Target), data, 0o600)
}

func removeNote(dir, target string) error {
	if err := os.Remove(notePath(dir, target)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// readNotes returns the notes in dir, and removes those that can not be read.
func readNotes(dir string) []state.Fencing {
	var notes []state.Fencing
	names, _ := fs.Glob(os.DirFS(dir), notePrefix+"*"+noteSuffix) // the pattern is well formed
	for _, name := range names {
		var f state.Fencing
		path := filepath.Join(dir, name)
		data, err := os.ReadFile(path)
		if err != nil || json.Unmarshal(data, &f) != nil || notePath(dir, f.Target) != path {
			_ = os.Remove(path) // if it stays, the next start skips it again
			continue
		}
		notes = append(notes, f)
	}
	return notes
}
