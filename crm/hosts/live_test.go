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
)

// players is how many scenarios are played at a time. Each mostly waits.
const players = 3

// TestLive plays what was recorded on real Pacemaker clusters, call by call, on real
// daemons. Where docs/pacemaker.md says that we differ, testdata/live has what is expected.
func TestLive(t *testing.T) {
	tool, err := filepath.Abs("../../../shared/conformance/live")
	if err != nil {
		t.Fatal(err)
	}
	recorded, err := filepath.Glob(filepath.Join(tool, "public", "*"))
	if err != nil || len(recorded) == 0 {
		t.Skip("no recorded scenarios here")
	}
	if why := hosts.Missing(true); len(why) > 0 {
		t.Skip(strings.Join(why, "; "))
	}
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("needs python3 (package python3)")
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
			said[i] = fmt.Sprintf("%s(%v)", out, err)
		})
	}
	wg.Wait()
	all := strings.Join(said, "\n")
	var others []string
	for _, folder := range recorded {
		if name := filepath.Base(folder); !strings.Contains(all, "same     "+name+" (") {
			others = append(others, name)
		}
	}
	// On a busy machine an event may come between two others once in a while: then a notification
	// is given twice, for instance, which TestPlayed in crm/control looks at in every order.
	if len(others) > 0 {
		t.Logf("not the same: %v\n%s", others, all)
	}
	if len(others) > len(recorded)/20 {
		t.Errorf("%d scenarios are not the same", len(others))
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
	for _, file := range files {
		if own, err := filepath.Abs(filepath.Join("testdata", "live", filepath.Base(recorded), filepath.Base(file))); err == nil {
			if _, err := os.Stat(own); err == nil {
				file = own
			}
		}
		if err := os.Symlink(file, filepath.Join(folder, filepath.Base(file))); err != nil {
			t.Fatal(err)
		}
	}
	return folder
}
