package ocf_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents/ocf"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// HA_SBIN_DIR has the cluster's commands and the system's programs; what is installed
// later is there at the next call, and what was removed is gone.
func TestSbin(t *testing.T) {
	shims := t.TempDir()
	command := func(name string) {
		if err := os.WriteFile(filepath.Join(shims, name), []byte("#!/bin/sh\necho answered by "+name+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	a, root := toyClass(t, func(c *ocf.Config) { c.ShimDir, c.SbinDir = shims, filepath.Join(shims, "..", "sbin") })
	system, err := os.ReadDir("/usr/sbin")
	if err != nil || len(system) == 0 {
		testenv.Missing(t, "needs /usr/sbin with programs in it")
	}
	hidden := system[0].Name()
	command("crm_node")
	command(hidden)
	sbin := func() string {
		t.Helper()
		out := strings.ReplaceAll(a.Run(context.Background(), toy(t, "environment", nil)).Output, root, "")
		_, after, _ := strings.Cut(out, "HA_SBIN_DIR=")
		dir, _, _ := strings.Cut(after, "\n")
		return dir
	}
	dir := sbin()
	for _, program := range system[1:] {
		if to, err := os.Readlink(filepath.Join(dir, program.Name())); err != nil || to != "/usr/sbin/"+program.Name() {
			t.Fatalf("%s leads to %q, %v", program.Name(), to, err)
		}
	}
	for _, name := range []string{"crm_node", hidden} {
		if to, err := os.Readlink(filepath.Join(dir, name)); err != nil || to != filepath.Join(shims, name) {
			t.Errorf("%s leads to %q, %v; want the cluster's command", name, to, err)
		}
	}
	if err := os.Remove(filepath.Join(shims, "crm_node")); err != nil {
		t.Fatal(err)
	}
	command("crm_mon")
	sbin()
	if _, err := os.Lstat(filepath.Join(dir, "crm_node")); err == nil {
		t.Error("a removed command is still there")
	}
	if _, err := os.Stat(filepath.Join(dir, "crm_mon")); err != nil {
		t.Error("a new command is missing:", err)
	}
}
