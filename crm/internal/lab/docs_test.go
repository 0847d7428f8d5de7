package lab_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// TestTheDocumentedSession types what the page about labs shows, and compares what is
// printed, but for numbers and the DC's name.
func TestTheDocumentedSession(t *testing.T) {
	t.Parallel()
	needsHosts(t)
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(root + "/docs/lab.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(page), "```console\n")
	session, _, found := strings.Cut(rest, "```")
	if !found {
		t.Fatal("the page has no session")
	}
	if !strings.Contains(session, "examples/lab/web.hcl") || !strings.Contains(session, "crm lab kill") {
		t.Error("the session no longer fails the lab's template over")
	}
	name := fmt.Sprintf("test-%d-page", os.Getpid())
	t.Cleanup(func() { endLab(name) })
	dir := t.TempDir() // what the session writes goes there
	if err := os.Symlink(root+"/examples", dir+"/examples"); err != nil {
		t.Fatal(err)
	}
	var script bytes.Buffer
	for line := range strings.Lines(session) {
		if command, ok := strings.CutPrefix(line, "# "); ok {
			fmt.Fprintf(&script, "cat <<'end of line'\n%send of line\n%s", line, command)
		}
	}
	shell := exec.CommandContext(t.Context(), "bash")
	shell.Stdin, shell.Dir = &script, dir
	shell.Env = append(os.Environ(), "HOLDFAST_LAB="+name)
	out, err := shell.CombinedOutput()
	t.Logf("%s", out)
	if err != nil {
		t.Error(err)
	}
	said := strings.ReplaceAll(string(out), name, "lab")
	if diff := cmp.Diff(masked(session), masked(said)); diff != "" {
		t.Errorf("the page and the program differ (-page +program):\n%s", diff)
	}
}

var (
	anyNumber = regexp.MustCompile(`\d+(\.\d+)?(ms|s\b)?`)
	anySpace  = regexp.MustCompile(` +`)
	// On a busy machine the client finds more pauses than the one that the page is about.
	anyPauses = regexp.MustCompile(`(down for # s at #:#:#\n)+`)
	howOften  = regexp.MustCompile(`was down (once|# times)`)
)

func masked(text string) string {
	text = strings.ReplaceAll(text, "online, DC", "online")
	text = anySpace.ReplaceAllString(anyNumber.ReplaceAllString(text, "#"), " ")
	if testenv.Soak() { // nothing else runs
		return text
	}
	return howOften.ReplaceAllString(anyPauses.ReplaceAllString(text, "down for # s at #:#:#\n"), "was down")
}
