package console

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// What a person may have in a file is not lost by a command that writes another one.
func TestAFileIsReplacedOnlyWhereThatWasSaid(t *testing.T) {
	dir := t.TempDir()
	at := func(name string) string { return filepath.Join(dir, name) }
	for _, name := range []string{"old", "behind"} {
		if err := os.WriteFile(at(name), []byte("years of work"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for link, to := range map[string]string{"link": at("behind"), "loose": at("nowhere")} {
		if err := os.Symlink(to, at(link)); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		name  string
		force bool
		code  exit.Code
		want  string // in the file afterwards
	}{
		{"new", false, exit.OK, "new"},
		{"old", false, exit.Exists, "years of work"},
		{"link", false, exit.Exists, "years of work"},
		{"loose", false, exit.Exists, ""},
		{"old", true, exit.OK, "new"},
		{"link", true, exit.OK, "new"},
		{"none/new", false, exit.CannotCreate, ""},
		{".", true, exit.CannotCreate, ""},
		{"../../../../../../../../../../../../dev/null", false, exit.OK, ""},
	} {
		code, _ := exit.Outcome((&App{Force: c.force}).WriteFile(at(c.name), []byte("new"), 0o600))
		if text, _ := os.ReadFile(at(c.name)); code != c.code || string(text) != c.want {
			t.Errorf("%s, force %v: code %d, want %d; it holds %q, want %q", c.name, c.force, code, c.code, text, c.want)
		}
	}
	if info, err := os.Lstat(at("link")); err != nil || info.Mode()&fs.ModeSymlink == 0 {
		t.Errorf("the link was replaced, not what it names: %v, %v", info, err)
	}
	if info, err := os.Stat(at("old")); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("others can read it: %v, %v", info, err)
	}
}
