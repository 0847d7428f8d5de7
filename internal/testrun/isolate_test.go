package main

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && strings.HasPrefix(os.Args[1], "-stage=") {
		main()
		return
	}
	os.Exit(m.Run())
}

func TestIsolation(t *testing.T) {
	r := runner{self: os.Args[0], root: testenv.Root(t), stall: testenv.Hang}
	run := func(script string) (string, error) {
		var out strings.Builder
		cmd := r.command("init", []string{"sh", "-c", script})
		cmd.Stdout = &out
		err := isolate(cmd)
		if errors.Is(err, errUnprivileged) {
			testenv.Missing(t, "needs root (namespaces)")
		}
		return out.String(), err
	}
	// The daemon that the script leaves behind holds a lock until the daemon is killed.
	lock := t.TempDir()
	out, err := run("cd /proc/$$/ns && readlink pid mnt net && exec 9<" + lock + " && flock 9 && setsid -f sleep 1000 >&- 2>&-")
	if err != nil {
		t.Fatal(err, out)
	}
	for _, kind := range []string{"pid", "mnt", "net"} {
		if own, _ := os.Readlink("/proc/self/ns/" + kind); !strings.Contains(out, kind+":") || strings.Contains(out, own) {
			t.Errorf("the binary shares %s:\n%s", own, out)
		}
	}
	if err := exec.Command("flock", "--nonblock", lock, "true").Run(); err != nil {
		t.Errorf("a process has survived its test binary: %v", err)
	}
	if _, err := run("exit 3"); err == nil {
		t.Error("a failed binary counts as passed")
	}
}
