package golden

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
)

// recorder notes a failure instead of failing the test.
type recorder struct {
	testing.TB
	failed bool
}

func (r *recorder) Errorf(string, ...any) { r.failed = true }

func setRewrite(t *testing.T, on bool) {
	before := *rewrite
	*rewrite = on
	t.Cleanup(func() { *rewrite = before })
}

func TestFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "out.txt")
	for _, step := range []struct {
		name, got      string
		rewrite, fails bool
	}{
		{name: "a missing file", fails: true},
		{name: "rewriting", got: "a\n", rewrite: true},
		{name: "other text", got: "a", fails: true},
		{name: "equal text", got: "a\n"},
	} {
		setRewrite(t, step.rewrite)
		r := &recorder{TB: t}
		if File(r, path, step.got); r.failed != step.fails {
			t.Errorf("%s: failed = %v", step.name, r.failed)
		}
	}
}

func TestArchivesKeepInputAndReplaceOutput(t *testing.T) {
	setRewrite(t, true)
	path := filepath.Join(t.TempDir(), "copy.txt")
	File(t, path, "prose\n-- in --\nnew\n-- out --\nold\n")
	Archives(t, path, func(_ *testing.T, a *txtar.Archive) { a.Files[1].Data = a.Files[0].Data })
	if got, err := os.ReadFile(path); string(got) != "prose\n-- in --\nnew\n-- out --\nnew\n" {
		t.Errorf("the file holds %q, %v", got, err)
	}
}
