package core

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// TestModel searches all states of testdata/alone.pml, and then requires a counterexample without each rule.
func TestModel(t *testing.T) {
	for _, program := range []string{"spin", "gcc"} {
		if _, err := exec.LookPath(program); err != nil {
			testenv.Missing(t, "needs %s", program)
		}
	}
	for _, options := range []string{"-DREVERT=1", "-DNODES=3"} {
		if out := verify(t, options); !strings.Contains(out, "errors: 0") || strings.Contains(out, "too small") || strings.Contains(out, "not completed") {
			t.Errorf("%s:\n%s", options, out)
		}
	}
	for _, rule := range []string{"R0", "R1", "R2", "R3", "R4", "R5", "RECEIPT_BOOT", "CHANGE_ENDS", "R6 -DREVERT=1", "EXCUSE_BOOT -DREVERT=1", "OLD_COPY -DREVERT=1"} {
		if out := verify(t, "-DWITHOUT="+rule); !strings.Contains(out, "assertion violated") {
			t.Errorf("no counterexample without %s:\n%s", rule, out)
		}
	}
}

func verify(t *testing.T, options string) string {
	model, err := filepath.Abs("testdata/alone.pml")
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
