package repotest

import (
	"go/doc"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/golden"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// repositoryFile reads a file by its path from the root of the repository.
func repositoryFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, path))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestReferenceOfPackages writes the list of packages from the first sentence of each package comment.
func TestReferenceOfPackages(t *testing.T) {
	rows := map[string]string{}
	for _, f := range sources(t) {
		if f.ast.Doc == nil {
			continue
		}
		words := strings.Fields(new(doc.Package).Synopsis(f.ast.Doc.Text()))
		if len(words) > 2 && (words[0] == "Package" || words[0] == "Command") {
			words = words[2:]
		}
		if slices.Contains(pure, f.dir) {
			words = append(words, "It performs no I/O.")
		}
		rows[f.dir] = strings.Join(words, " ")
	}
	page := "# Packages\n\n`make docs` writes this page from the package comments. [Architecture](architecture.md) says how the packages fit together.\n\n| Package | Layer | Purpose |\n|---|---|---|\n"
	for _, dir := range mapkeys.Sorted(rows) {
		layer := "main program"
		if i := layerOf(dir); i >= 0 {
			layer = layers[i].name
		}
		page += "| `" + dir + "` | " + layer + " | " + rows[dir] + " |\n"
	}
	golden.File(t, filepath.Join(root, "docs/dev/packages.md"), page)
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
	pages, err := filepath.Glob(root + "/docs/dev/*.md")
	if err != nil || len(pages) == 0 {
		t.Fatalf("no pages in docs/dev (error: %v)", err)
	}
	path := regexp.MustCompile("`((?:agents|bench|crm|fencing|internal|membership|policy)/[a-z0-9_/.-]+)`")
	for _, page := range append(pages, "CONTRIBUTING.md") {
		page = strings.TrimPrefix(page, root+"/")
		for _, m := range path.FindAllStringSubmatch(repositoryFile(t, page), -1) {
			if _, err := os.Stat(filepath.Join(root, m[1])); err != nil {
				t.Errorf("%s names %s, which does not exist", page, m[1])
			}
		}
	}
}
