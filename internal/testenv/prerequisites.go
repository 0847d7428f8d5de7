package testenv

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// Missing stops a test for which this machine lacks a program, a permission or a kernel feature.
// The test is skipped, or fails if HOLDFAST_MISSING is "fail", as in CI.
// A test that does not apply to its subject calls t.Skip instead.
func Missing(t testing.TB, format string, args ...any) {
	t.Helper()
	reason := fmt.Sprintf(format, args...)
	if MissingFails() {
		t.Fatal("missing prerequisite: " + reason)
	}
	t.Skip(reason)
}

// MissingFails reports whether a missing prerequisite is a failure.
func MissingFails() bool { return os.Getenv("HOLDFAST_MISSING") == "fail" }

// Cases returns the absolute path of a directory of external cases, such as "conformance/live".
// They are below HOLDFAST_CASES, by default the directory "shared" beside the repository.
func Cases(t testing.TB, name string) string {
	t.Helper()
	base := os.Getenv("HOLDFAST_CASES")
	explicit := base != ""
	if !explicit {
		base = "../shared"
	}
	if !filepath.IsAbs(base) {
		base = filepath.Join(Root(t), base)
	}
	dir := filepath.Join(base, name)
	if _, err := os.Stat(dir); err != nil && explicit {
		t.Fatalf("HOLDFAST_CASES: %v", err)
	} else if err != nil {
		Missing(t, "needs the external cases (name their directory in HOLDFAST_CASES)")
	}
	return dir
}

// Root returns the absolute path of the repository.
func Root(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for ; dir != "/"; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
	}
	t.Fatal("the working directory is outside the repository")
	return ""
}
