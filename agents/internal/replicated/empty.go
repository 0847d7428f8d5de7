package replicated

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/holdfast-ha/holdfast/internal/durable"
)

// Empty clears a data folder. It begins with sign, a file that every database has. A note beside the folder records that
// the clearing has begun, so the remains of an interrupted copy may be removed; other folders without a database are
// refused. The caller removes the note after a complete copy.
func Empty(data, sign string, o Owner) error {
	note := data + ".holdfast-copy"
	if err := errors.Join(os.MkdirAll(data, 0o700), os.Chmod(data, 0o700), o.Own(data)); err != nil { // servers want it closed to others
		return err
	}
	entries, err := os.ReadDir(data)
	if err != nil || len(entries) == 0 {
		return errors.Join(err, durable.WriteFile(note, nil, 0o600))
	}
	if why := Occupied(data, sign); why != "" {
		return errors.New(why)
	}
	if err := durable.WriteFile(note, nil, 0o600); err != nil {
		return err
	}
	if err := os.Remove(filepath.Join(data, sign)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, e := range entries {
		if err := os.RemoveAll(filepath.Join(data, e.Name())); err != nil {
			return err
		}
	}
	return nil
}

// Occupied is why [Empty] would refuse a folder, or "".
func Occupied(data, sign string) string {
	for _, path := range []string{data + ".holdfast-copy", filepath.Join(data, sign)} {
		if _, err := os.Stat(path); err == nil {
			return ""
		}
	}
	entries, _ := os.ReadDir(data)                                  // a folder that is missing will be made
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { // a new file system has it
		return e.Name() == "lost+found" && emptyFolder(filepath.Join(data, e.Name()))
	})
	if len(entries) == 0 {
		return ""
	}
	return fmt.Sprintf("%s is neither a database nor empty: it lacks %s and has %s; the primary's data will not be copied there", data, sign, entries[0].Name())
}

// RemoveIfThere removes a file. One that does not exist is no error.
func RemoveIfThere(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// Complete reports whether a data directory holds a database, and not a part of a copy.
func Complete(data, sign string) bool {
	return exists(filepath.Join(data, sign)) && !exists(data+".holdfast-copy") || exists(filepath.Join(data, OldFolder, sign))
}
