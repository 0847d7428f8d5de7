package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/callback"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/runner"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func TestMain(m *testing.M) {
	run := func() { os.Exit(Main(os.Args, os.Stdin, os.Stdout, os.Stderr)) }
	commands := map[string]func(){"crm": run, runner.SupervisorName: run}
	for _, name := range callback.Tools() {
		commands[name] = run
	}
	testscript.Main(m, commands)
}

// TestScripts runs whole sessions: real daemons on loopback in a folder of
// their own, and the commands that people type.
func TestScripts(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir:   "testdata/script",
		Setup: scriptSetup,
		Condition: func(condition string) (bool, error) {
			module, known := strings.CutPrefix(condition, "python:")
			if !known {
				return false, fmt.Errorf("unknown condition %q", condition)
			}
			return exec.Command("/usr/bin/python3", "-c", "import "+module).Run() == nil, nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"await":   awaitNodes,
			"until":   untilPrinted,
			"pass":    passTime,
			"rc":      checkCode,
			"rc_of":   checkCodeOf,
			"capture": capture,
			"json":    checkJSON,
			"log":     printLog,
			"manual":  runManual,
			"missing": missing,
		},
	})
}

// scriptSetup gives each script free addresses and short paths: ADDRESS1 to ADDRESS3, and
// for node n1 what the environment of a session says.
func scriptSetup(env *testscript.Env) error {
	for _, name := range []string{"ADDRESS1", "ADDRESS2", "ADDRESS3"} {
		address, err := hosts.LoopbackAddress()
		if err != nil {
			return err
		}
		env.Setenv(name, address)
	}
	dir, err := os.MkdirTemp("", "crm")
	if err != nil {
		return err
	}
	env.Defer(func() { _ = os.RemoveAll(dir) })
	env.Values[testKey{}] = env.T()
	env.Setenv("D", dir)
	env.Setenv("HOLDFAST_STATE", filepath.Join(dir, "n1"))
	env.Setenv("HOLDFAST_RUN", filepath.Join(dir, "r1"))
	env.Setenv("HOLDFAST_SOCKET", filepath.Join(dir, "r1", "crm.sock"))
	env.Setenv("TZ", "UTC")
	return nil
}

// testKey finds a script's test among its values.
type testKey struct{}

// missing stops a script that lacks a prerequisite: "[!exec:curl] missing 'needs curl'".
func missing(ts *testscript.TestScript, _ bool, args []string) {
	testenv.Missing(ts.Value(testKey{}).(testing.TB), "%s", args[0])
}

// awaitNodes waits until the daemon at $HOLDFAST_SOCKET sees a number of nodes
// online: "await 2".
func awaitNodes(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: await NODES")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	ctx, cancel := context.WithTimeout(context.Background(), testenv.Hang)
	defer cancel()
	client := api.NewClient(ts.Getenv("HOLDFAST_SOCKET"))
	defer client.Close()
	if !testenv.Poll(func() bool {
		st, err := client.Status(ctx)
		return err == nil && online(st) == want && st.Cluster.Quorum && !slices.Contains(st.WarningCodes, health.CatchingUp)
	}) {
		ts.Fatalf("%d nodes are not online after %v", want, testenv.Hang)
	}
}

// untilPrinted repeats a crm command until it prints what matches: "until 'n2 +up'
// cluster status".
func untilPrinted(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: until PATTERN ARGUMENT...")
	}
	pattern, err := regexp.Compile("(?m)" + args[0])
	ts.Check(err)
	if !testenv.Poll(func() bool {
		// Not by ts.Exec, which logs each attempt.
		cmd := exec.Command(filepath.Join(filepath.SplitList(ts.Getenv("PATH"))[0], "crm"), args[1:]...)
		for _, name := range []string{"PATH", "HOLDFAST_SOCKET", "TZ"} {
			cmd.Env = append(cmd.Env, name+"="+ts.Getenv(name))
		}
		out, err := cmd.Output()
		return err == nil && pattern.Match(out)
	}) {
		ts.Fatalf("crm %s does not print %q within %v", strings.Join(args[1:], " "), args[0], testenv.Hang)
	}
	ts.Check(ts.Exec("crm", args[1:]...)) // for what the script compares next
}

func online(st *api.Status) int {
	n := 0
	for _, node := range st.Nodes {
		if node.Online {
			n++
		}
	}
	return n
}

// passTime lets the clock go on, for what expires: "pass 1100ms".
func passTime(ts *testscript.TestScript, _ bool, args []string) {
	d, err := time.ParseDuration(args[0])
	ts.Check(err)
	<-time.After(d)
}

// checkCode runs crm and compares its exit code: "rc 105 resource start nope".
func checkCode(ts *testscript.TestScript, _ bool, args []string) {
	checkCodeOf(ts, false, append([]string{args[0], "crm"}, args[1:]...))
}

// checkCodeOf does the same for another command: "rc_of 105 crm_attribute …".
func checkCodeOf(ts *testscript.TestScript, _ bool, args []string) {
	want := args[0]
	err := ts.Exec(args[1], args[2:]...)
	got := "0"
	if err != nil {
		got = strings.TrimPrefix(err.Error(), "exit status ")
	}
	if got != want {
		ts.Fatalf("exit code %s, want %s", got, want)
	}
}

// checkJSON runs a crm command with -o json and reads what it prints: one value.
func checkJSON(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(ts.Exec("crm", append([]string{"-o", "json"}, args...)...))
	d := json.NewDecoder(strings.NewReader(ts.ReadFile("stdout")))
	var value any
	if err := d.Decode(&value); err != nil {
		ts.Fatalf("crm %s: %v", strings.Join(args, " "), err)
	}
	if d.More() {
		ts.Fatalf("crm %s printed more than one value", strings.Join(args, " "))
	}
}

// capture puts the output of a crm command into a variable: "capture TOKEN
// cluster token".
func capture(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(ts.Exec("crm", args[1:]...))
	ts.Setenv(args[0], strings.TrimSpace(ts.ReadFile("stdout")))
}
