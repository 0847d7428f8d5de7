package lab_test

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/holdfast-ha/holdfast/crm/cli"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// TestMain makes this test binary the program, also inside of the hosts.
func TestMain(m *testing.M) {
	run := func() { os.Exit(cli.Main(os.Args, os.Stdin, os.Stdout, os.Stderr)) }
	testscript.Main(m, map[string]func(){"crm": run, "fence_hosts": run})
}

// TestScripts types the commands of people, on real hosts.
func TestScripts(t *testing.T) {
	t.Parallel()
	needsHosts(t)
	testscript.Run(t, testscript.Params{
		Dir:   "testdata/script",
		Setup: ownLab,
		Cmds:  map[string]func(*testscript.TestScript, bool, []string){"rc": checkCode},
	})
}

// needsHosts leaves a test out where there can be no hosts.
func needsHosts(t *testing.T) {
	t.Helper()
	if missing := hosts.Missing(true); len(missing) > 0 {
		testenv.Missing(t, "%s", strings.Join(missing, "; "))
	}
	if testing.Short() {
		t.Skip("left out: boots hosts (-short)")
	}
}

// ownLab gives a script a lab of its own, which ends with it.
func ownLab(env *testscript.Env) error {
	name := fmt.Sprintf("test-%d-%s", os.Getpid(), strings.TrimPrefix(env.T().(testing.TB).Name(), "TestScripts/"))
	env.Setenv("HOLDFAST_LAB", name)
	env.Setenv("TZ", "UTC")
	env.Defer(func() { endLab(name) })
	return nil
}

// endLab ends a lab that a test may have left.
func endLab(name string) { _ = exec.Command("crm", "lab", "down", "--name", name).Run() }

// checkCode runs crm and compares its exit code: "rc 7 lab exec n1 -- sh -c 'exit 7'".
func checkCode(ts *testscript.TestScript, _ bool, args []string) {
	got := "0"
	if err := ts.Exec("crm", args[1:]...); err != nil {
		got = strings.TrimPrefix(err.Error(), "exit status ")
	}
	if got != args[0] {
		ts.Fatalf("exit code %s, want %s", got, args[0])
	}
}
