package builtin

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-ha/holdfast/fencing/agent"
)

func TestMetadataIsRememberedUntilTheProgramChanges(t *testing.T) {
	dir, runner := t.TempDir(), agent.DefaultRunner()
	runner.Path = []string{dir}
	a, program, calls := New(runner), filepath.Join(dir, "fence_x"), filepath.Join(dir, "calls")
	install := func(name string) {
		script := "#!/bin/sh\nprintf . >>" + calls + "\necho '<resource-agent name=\"" + name + "\"><actions><action name=\"off\"/></actions></resource-agent>'\n"
		if err := os.WriteFile(program, []byte(script), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	want := func(name string, runs int) {
		t.Helper()
		m, err := a.Metadata(t.Context(), "fence_x")
		if made, _ := os.ReadFile(calls); m.Name != name || (err != nil) != (name == "") || len(made) != runs {
			t.Errorf("%q after %d runs (%v), want %q after %d", m.Name, len(made), err, name, runs)
		}
	}
	install("old")
	a.Remember(t.Context(), "fence_x")
	a.Remember(t.Context(), "fence_x")
	want("old", 1)
	install("newer")
	want("newer", 2)
	if err := os.Remove(program); err != nil {
		t.Fatal(err)
	}
	want("", 2)
}
