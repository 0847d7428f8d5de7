// Package golden compares the output of a test with a file in the repository.
//
// Importing it gives the test binary the flag -rewrite, which updates the files instead of
// comparing them. Review the diff afterwards:
//
//	go test ./policy -run TestStories -rewrite
//
// Only tests import this package.
package golden

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"
)

var rewrite = flag.Bool("rewrite", false, "update the golden files instead of comparing them")

// Rewriting reports whether -rewrite was given. It is for tests that do not compare for equality.
func Rewriting() bool { return *rewrite }

// File fails the test unless the file at path contains exactly got.
func File(t testing.TB, path, got string) {
	t.Helper()
	if *rewrite {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Errorf("%v", err)
		}
		return
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Errorf("%v (-rewrite creates it)", err)
	} else if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("%s differs (-want +got; -rewrite updates it):\n%s", path, diff)
	}
}

// Scripts runs a subtest for each file that matches pattern. Such a file holds both input and
// expected output: run gets its text and returns that text with the actual output in place.
func Scripts(t *testing.T, pattern string, run func(t *testing.T, text string) string) {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	if err != nil || len(paths) == 0 {
		t.Fatalf("no file matches %s (error: %v)", pattern, err)
	}
	for _, path := range paths {
		t.Run(strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)), func(t *testing.T) {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			File(t, path, run(t, string(text)))
		})
	}
}

// Archives is [Scripts] for txtar files: run replaces the sections that hold expected output
// with the actual output, and the test fails if that changes the archive.
func Archives(t *testing.T, pattern string, run func(t *testing.T, archive *txtar.Archive)) {
	t.Helper()
	Scripts(t, pattern, func(t *testing.T, text string) string {
		archive := txtar.Parse([]byte(text))
		run(t, archive)
		return string(txtar.Format(archive))
	})
}
