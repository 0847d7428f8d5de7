package executor

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/durable"
)

// keptRun is one run as a file: Runs have to outlive a daemon that is killed, and
// the run-time folder ends with the boot, as they do.
type keptRun struct {
	Resource string `json:"resource"`
	Run
}

// readRuns reads what earlier daemons of this boot have kept. What cannot be read
// is left out, with an error that names it.
func readRuns(dir string) (Runs, error) {
	runs := Runs{}
	if dir == "" {
		return runs, nil
	}
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return runs, nil
	}
	problems := []error{err}
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), ".json") {
			continue
		}
		b, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		kept := keptRun{}
		if err == nil {
			err = json.Unmarshal(b, &kept)
		}
		if err != nil || kept.Resource == "" {
			problems = append(problems, fmt.Errorf("%s: %w", entry.Name(), errors.Join(err, errNoRun)))
			continue
		}
		runs[kept.Resource] = kept.Run
	}
	return runs, errors.Join(problems...)
}

// Started are the resources that were started here and not stopped since, by what
// an executor has kept in dir.
func Started(dir string) ([]string, error) {
	runs, err := readRuns(dir)
	return slices.Sorted(maps.Keys(runs)), err
}

var errNoRun = errors.New("the file does not record how a resource was started")

// keepRun brings a resource's file in step with Runs. A machine whose /run is full
// goes on: then only a restart of the daemon forgets. e.mu is held.
func (e *Executor) keepRun(name string) {
	run, known := e.runs[name]
	if !known {
		e.keepSecrets(name, nil)
	}
	was := e.kept[name]
	if e.cfg.RunDir == "" || known == was.known && run.Unfinished == was.unfinished && maps.Equal(run.Params, was.params) && (run.Params == nil) == (was.params == nil) {
		return
	}
	if err := writeRun(e.cfg.RunDir, name, run, known); err != nil {
		e.cfg.Logger.Warn("cannot save this resource's start parameters for the next daemon start", "resource", name, "error", err)
		return
	}
	e.kept[name] = keptState{known, run.Unfinished, run.Params}
}

// keptState is what a resource's file says.
type keptState struct {
	known, unfinished bool
	params            map[string]string
}

func writeRun(dir, name string, run Run, known bool) error {
	if !known {
		return writeKept(dir, name, ".json", nil)
	}
	return writeKept(dir, name, ".json", keptRun{name, run})
}

func keptPath(dir, name, kind string) string {
	sum := sha256.Sum256([]byte(name)) // a name may be longer than a file's
	return filepath.Join(dir, hex.EncodeToString(sum[:16])+kind)
}

// writeKept writes what is kept of a resource, or removes it if that is nil.
func writeKept(dir, name, kind string, what any) error {
	path := keptPath(dir, name, kind)
	if what == nil {
		if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	b, err := json.Marshal(what)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return durable.WriteVolatile(path, b, 0o600) // it may hold passwords that were configured as text
}
