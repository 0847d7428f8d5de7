package accounts

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestAProcessLosesTheGroupsThatItsAccountHasLost(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	var n Names
	for gid, name := range map[uint32]string{7001: "ada", 7002: "oncall", 7003: "dba"} {
		n.put(account{"group", gid}, name)
	}
	for _, step := range []struct{ story, id, want string }{
		{"no answer yet", "exit 2", "ada oncall"},
		{"a new group needs a login", "echo 7001 7002 7003", "ada oncall"},
		{"one is lost", "echo 7001", "ada"},
		{"a failed lookup brings nothing back", "exit 2", "ada"},
		{"the account is gone", "exit 1", ""},
	} {
		if err := os.WriteFile(filepath.Join(dir, "id"), []byte("#!/bin/sh\n"+step.id+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
		n.loginOf("ada").until = time.Time{}
		if got := strings.Join(n.Held("ada", []uint32{7001, 7002}), " "); got != step.want {
			t.Errorf("%s: %q", step.story, got)
		}
	}
}
