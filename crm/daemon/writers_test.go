package daemon

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestAWriterBelowAMountPointIsAWarning(t *testing.T) {
	dir := t.TempDir()
	f, err := os.Create(filepath.Join(dir, "table"))
	if err != nil {
		t.Fatal(err)
	}
	warnings := func() string {
		var e intruders
		e.lookForWriters([]policy.Action{{Resource: "disk", Class: agents.BuiltIn, Type: "filesystem", Params: map[string]string{"directory": dir + "/"}}})
		return strings.Join(e.writers.list().Sentences(), "\n")
	}
	if got := warnings(); !strings.HasPrefix(got, "it could not run disk: ") || !strings.Contains(got, f.Name()) {
		t.Errorf("while it is open: %q", got)
	}
	if f.Close(); warnings() != "" {
		t.Errorf("afterwards: %q", warnings())
	}
}
