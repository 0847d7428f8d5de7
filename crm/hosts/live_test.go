package hosts_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// players is how many scenarios are played at a time. Each mostly waits.
const players = 3

// intended lists the scenarios in which Holdfast differs from Pacemaker on purpose; docs/pacemaker.md
// explains each. They must match testdata/live/NAME/expected instead of the recording.
var intended = map[string]string{
	"clone-ordered":        "instances stop in reverse order of node names, so that a plan does not depend on past joins",
	"member-removed":       "later members of a group stop before a deleted member, which they may be using",
	"probe-not-configured": "a refused probe excludes only its node, so that it cannot stop a service that is healthy elsewhere",
	"resource-removed":     "resources that are ordered after a deleted one stop before it, because they may be using it",
}

// TestLive plays the scenarios that were recorded on Pacemaker clusters, once each, on real
// daemons. Every scenario must match its expectation, call by call.
func TestLive(t *testing.T) {
	tool := testenv.Cases(t, "conformance/live")
	var recorded []string
	for _, set := range []string{filepath.Join(tool, "public"), testenv.Cases(t, "cases/live")} {
		found, err := filepath.Glob(filepath.Join(set, "*", "steps"))
		if err != nil || len(found) == 0 {
			t.Fatalf("no scenarios in %s: %v", set, err)
		}
		for _, steps := range found {
			recorded = append(recorded, filepath.Dir(steps))
		}
	}
	if why := hosts.Missing(true); len(why) > 0 {
		testenv.Missing(t, "%s", strings.Join(why, "; "))
	}
	if _, err := exec.LookPath("python3"); err != nil {
		testenv.Missing(t, "needs python3 (package python3)")
	}
	crm, err := program()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	bed := buildBed(t, tool, dir)
	lists := make([][]string, players)
	for i, folder := range recorded {
		lists[i%players] = append(lists[i%players], scenario(t, folder, filepath.Join(dir, "scenarios", filepath.Base(folder))))
	}
	said := make([]string, players)
	var wg sync.WaitGroup
	for i := range players {
		wg.Go(func() {
			args := append([]string{"testdata/live/play.py", tool, "-bed", bed, "-crm", crm, "-work", filepath.Join(dir, fmt.Sprint(i))}, lists[i]...)
			out, err := exec.CommandContext(t.Context(), "python3", args...).CombinedOutput()
			if said[i] = string(out); err != nil {
				t.Errorf("player %d: %v\n%s", i, err, out)
			}
		})
	}
	wg.Wait()
	for i, folder := range recorded {
		if name := filepath.Base(folder); !strings.Contains(said[i%players], "same     "+name+" (") {
			t.Errorf("%s differs from its expectation, or was not played", name)
		}
	}
}

// buildBed builds the program that keeps the hosts of the scenarios. Its source is beside
// them, and it uses this package: so it is built as if it were part of this module.
func buildBed(t *testing.T, tool, dir string) string {
	t.Helper()
	place, err := filepath.Abs("../live-bed/main.go")
	if err != nil {
		t.Fatal(err)
	}
	overlay, err := json.Marshal(map[string]map[string]string{"Replace": {place: filepath.Join(tool, "bed", "main.go")}})
	if err != nil {
		t.Fatal(err)
	}
	file, bed := filepath.Join(dir, "overlay.json"), filepath.Join(dir, "bed")
	if err := os.WriteFile(file, overlay, 0o600); err != nil {
		t.Fatal(err)
	}
	build := exec.CommandContext(t.Context(), "go", "build", "-trimpath", "-overlay", file, "-o", bed, "github.com/holdfast-ha/holdfast/crm/live-bed")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return bed
}

// scenario makes a folder with a recorded scenario and, if there is one, our own expectation.
func scenario(t *testing.T, recorded, folder string) string {
	t.Helper()
	if err := os.MkdirAll(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(recorded, "*"))
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Base(recorded)
	own := filepath.Join(testenv.Root(t), "crm/hosts/testdata/live", name, "expected")
	reason, differs := intended[name]
	if _, err := os.Stat(own); (err == nil) != differs {
		t.Fatalf("%s needs both an entry in the intended differences and the file %s, or neither", name, own)
	}
	for _, file := range files {
		if differs && filepath.Base(file) == "expected" {
			t.Logf("%s differs from Pacemaker on purpose: %s", name, reason)
			file = own
		}
		if err := os.Symlink(file, filepath.Join(folder, filepath.Base(file))); err != nil {
			t.Fatal(err)
		}
	}
	return folder
}
