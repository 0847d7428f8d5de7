package daemon

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestAStateFolderThatGoesIsNoticed(t *testing.T) {
	for what, lose := range map[string]func(dir string) error{
		"all of it": os.RemoveAll,
		"the log":   func(dir string) error { return os.RemoveAll(MembershipDir(dir)) },
		"the keys":  func(dir string) error { return os.RemoveAll(filepath.Join(dir, "identity")) },
		"another log in its place": func(dir string) error {
			return errors.Join(os.Rename(MembershipDir(dir), filepath.Join(dir, "old")), os.Mkdir(MembershipDir(dir), 0o700))
		},
	} {
		dir := t.TempDir()
		keys := filepath.Join(dir, "identity")
		if err := errors.Join(os.Mkdir(MembershipDir(dir), 0o700), os.Mkdir(keys, 0o700), os.WriteFile(filepath.Join(keys, "cluster.json"), nil, 0o600)); err != nil {
			t.Fatal(err)
		}
		f, err := noteStateFolder(dir)
		if err != nil || f.gone() {
			t.Fatalf("a whole folder counts as gone: %v", err)
		}
		if err := lose(dir); err != nil || !f.gone() {
			t.Errorf("%s: not noticed: %v", what, err)
		}
	}
}
