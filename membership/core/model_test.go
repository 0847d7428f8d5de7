package core

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// TestModel searches all states of the models in testdata, and then requires a counterexample without each rule.
func TestModel(t *testing.T) {
	for _, program := range []string{"spin", "gcc"} {
		if _, err := exec.LookPath(program); err != nil {
			testenv.Missing(t, "needs %s", program)
		}
	}
	search := func(model, options string, holds func(out string) bool) {
		t.Run(model+options, func(t *testing.T) {
			t.Parallel()
			if out := verify(t, model, options); !holds(out) {
				t.Errorf("unexpected result:\n%s", out)
			}
		})
	}
	correct := func(out string) bool {
		return strings.Contains(out, "errors: 0") && !strings.Contains(out, "too small") && !strings.Contains(out, "not completed")
	}
	violates := func(assertion string) func(string) bool {
		return func(out string) bool { return strings.Contains(out, "assertion violated"+assertion) }
	}
	search("alone", "-DREVERT=1", correct)
	search("alone", "-DNODES=3", correct)
	for _, rule := range []string{"R0", "R1", "R2", "R3", "R4", "R5", "RECEIPT_BOOT", "CHANGE_ENDS", "R6 -DREVERT=1", "EXCUSE_BOOT -DREVERT=1", "OLD_COPY -DREVERT=1"} {
		search("alone", "-DWITHOUT="+rule, violates(""))
	}
	search("lease", "", correct)
	for _, rule := range []string{"NEW_LEASE", "ARM_FIRST", "ARM_ONCE", "ORDER_AGAIN", "HOLD", "STOP_FIRST", "SUSPEND", "FROM_ASKING", "LATE_FEED", "CLOCK_RUNS"} {
		search("lease", "-DWITHOUT="+rule, violates(""))
	}
	search("race", "", correct)
	for _, rule := range []string{"HEAD_START", "TURNS"} {
		search("race", "-DWITHOUT="+rule, violates(" (side[0].power||side[1].power)")) // both sides are off
	}
	for _, rule := range []string{"TOTAL_ORDER", "NO_DELAY", "ON_FIRST", "CONFIRM"} {
		search("race", "-DWITHOUT="+rule, violates(""))
	}
}

func verify(t *testing.T, name, options string) string {
	model, err := filepath.Abs("testdata/" + name + ".pml")
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", `spin -a $1 "$2"; gcc -w -DSAFETY -DNOREDUCE -o pan pan.c; ./pan -n -w22`, "sh", options, model)
	cmd.Dir = t.TempDir()
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", options, err, out)
	}
	return string(out)
}
