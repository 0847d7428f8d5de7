package main

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestUpdate(t *testing.T) {
	const old = "Prose.\n<!-- begin a -->\nold a\n<!-- end a -->\n<!-- begin b -->\nold b\n<!-- end b -->\n<!-- begin open -->\n"
	const updated = "Prose.\n<!-- begin a -->\n\n| new |\n\nCommand: `go run ./bench/x -y -rounds 3`.\nIdle.\n\n<!-- end a -->\n" +
		"<!-- begin b -->\nold b\n<!-- end b -->\n<!-- begin open -->\n"
	for _, c := range []struct {
		name, section string
		failure       error
		want          string
	}{
		{"only the section's region changes", "a", nil, updated},
		{"the benchmark fails after printing a table", "a", errors.New("exit status 1"), old},
		{"the region has no end", "open", nil, old},
		{"the region is missing", "c", nil, old},
	} {
		t.Run(c.name, func(t *testing.T) {
			page := filepath.Join(t.TempDir(), "page.md")
			if err := os.WriteFile(page, []byte(old), 0o600); err != nil {
				t.Fatal(err)
			}
			err := section{c.section, "x -y", 3}.update(page, "Idle.", func(string) ([]byte, error) { return []byte("| new |\n\n"), c.failure })
			if wantError := c.want == old; (err != nil) != wantError {
				t.Errorf("got error %v; want an error: %v", err, wantError)
			}
			if got, err := os.ReadFile(page); err != nil || string(got) != c.want {
				t.Errorf("the page is (error: %v)\n%s", err, got)
			}
		})
	}
}

func TestThePageHasEveryRegion(t *testing.T) {
	for _, s := range sections {
		if _, _, err := s.surroundings("../../docs/measurements.md"); err != nil {
			t.Error(err)
		}
	}
}
