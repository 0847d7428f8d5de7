package delivery

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/atomicfile"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
)

func (h *host) journalPath() string           { return filepath.Join(h.StateDir, recordsFolder, "journal") }
func (h *host) backupPath(path string) string { return h.recordPath(path) + ".previous" }

func (h *host) Journal() (journal []file.Switch, err error) {
	text, err := os.ReadFile(h.journalPath())
	if err == nil {
		err = json.Unmarshal(text, &journal)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("cannot read %s: %w", h.journalPath(), err)
	}
	return journal, nil
}

func (h *host) SaveJournal(journal []file.Switch) error { return h.saveJSON(h.journalPath(), journal) }

// Backup represents a missing file by a missing backup. The state directory keeps other users away from the copies.
func (h *host) Backup(path string, foreign bool) error {
	if err := os.RemoveAll(h.backupPath(path)); err != nil {
		return err
	}
	if dir := h.files[path].dir; dir != nil {
		return h.backupDirectory(dir)
	}
	if foreign {
		if err := h.files[path].SetAside(); err != nil {
			return err
		}
	}
	return mirror(path, h.backupPath(path))
}

func (h *host) Restore(path string) error {
	if info, err := os.Stat(h.backupPath(path)); err == nil && info.IsDir() {
		return h.restoreDirectory(path)
	}
	return mirror(h.backupPath(path), path)
}

// mirror copies a file with its mode and owner. If the source does not exist, it removes the destination.
func mirror(from, to string) error {
	f, access, err := atomicfile.Open(from)
	if errors.Is(err, fs.ErrNotExist) {
		return atomicfile.Remove(to)
	} else if err != nil {
		return err
	}
	defer f.Close()
	return atomicfile.Write(to, f, access.Mode, access.Owner())
}

// prune removes the records of files that are no longer managed, and the backups that the journal does not need.
func (h *host) prune() {
	journal, err := h.Journal()
	if err != nil {
		return
	}
	needed := map[string]bool{}
	for path := range h.files {
		needed[h.recordPath(path)], needed[h.manifestPath(path)] = true, true
	}
	for _, sw := range journal {
		for path := range sw.Before {
			needed[h.backupPath(path)] = true
		}
	}
	all, _ := filepath.Glob(filepath.Join(h.StateDir, recordsFolder, "*.json*"))
	previews, _ := filepath.Glob(filepath.Join(h.StateDir, recordsFolder, previewPattern))
	for _, path := range previews {
		if info, err := os.Stat(path); err == nil && time.Since(info.ModTime()) > time.Hour { // left by a crash
			all = append(all, path)
		}
	}
	for _, path := range all {
		if !needed[path] {
			_ = os.RemoveAll(path) // the next pass tries again
		}
	}
}
