package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// repositoryFile reads a file by its path from the root of the repository.
func repositoryFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", path))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestDevDocsListEveryPackage(t *testing.T) {
	page, seen := repositoryFile(t, "docs/dev/architecture.md"), map[string]bool{}
	for _, f := range sources(t) {
		if !seen[f.dir] && !strings.Contains(page, "\n| `"+f.dir+"` | ") {
			t.Errorf("docs/dev/architecture.md needs a row for the package %s", f.dir)
		}
		seen[f.dir] = true
	}
}

func TestDevDocsListEveryDependency(t *testing.T) {
	page := repositoryFile(t, "docs/dev/dependencies.md")
	direct := regexp.MustCompile(`(?m)^(?:\t|require )(\S+) v\S+$`).FindAllStringSubmatch(repositoryFile(t, "go.mod"), -1)
	if len(direct) == 0 {
		t.Fatal("no direct dependency found in go.mod")
	}
	for _, m := range direct {
		if !strings.Contains(page, "`"+m[1]+"`") {
			t.Errorf("docs/dev/dependencies.md needs a row for %s", m[1])
		}
	}
}

// TestDevDocsNameExistingFiles keeps the recipes and the paths through the code true when files move.
func TestDevDocsNameExistingFiles(t *testing.T) {
	pages, err := filepath.Glob("../docs/dev/*.md")
	if err != nil || len(pages) == 0 {
		t.Fatalf("no pages in docs/dev (error: %v)", err)
	}
	path := regexp.MustCompile("`((?:agents|bench|crm|fencing|internal|membership|policy)/[a-z0-9_/.-]+)`")
	for _, page := range append(pages, "CONTRIBUTING.md") {
		page = strings.TrimPrefix(page, "../")
		for _, m := range path.FindAllStringSubmatch(repositoryFile(t, page), -1) {
			if _, err := os.Stat(filepath.Join("..", m[1])); err != nil {
				t.Errorf("%s names %s, which does not exist", page, m[1])
			}
		}
	}
}
