package replicated

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestForeignFilesAreSetAside(t *testing.T) {
	data := filepath.Join(t.TempDir(), "data")
	for _, name := range []string{"sign", "table1", MemberFile, ".notes", "dumps/monday.sql"} {
		path := filepath.Join(data, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(name), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	own := func(path string) bool { return Named(path, "sign", "table*") }
	if said, err := SetAside(t.Context(), data, "another", own); err == nil {
		t.Fatalf("a folder that is no database is touched: %q", said)
	}
	said, err := SetAside(t.Context(), data, "sign", own)
	_, aside, found := strings.Cut(said, "moved to ")
	if err != nil || !found {
		t.Fatalf("%q, %v", said, err)
	}
	for name, in := range map[string]string{".notes": aside, "dumps/monday.sql": aside, "sign": data, "table1": data, MemberFile: data} {
		if text, err := os.ReadFile(filepath.Join(in, name)); string(text) != name {
			t.Errorf("%s in %s: %q, %v", name, in, text, err)
		}
	}
	if said, err := SetAside(t.Context(), data, "sign", own); said != "" || err != nil {
		t.Errorf("with nothing foreign: %q, %v", said, err)
	}
}

func TestANewFileSystemIsEmpty(t *testing.T) {
	data := t.TempDir()
	lost := filepath.Join(data, "lost+found")
	if err := os.Mkdir(lost, 0o700); err != nil {
		t.Fatal(err)
	}
	if why := Occupied(data, "sign"); why != "" {
		t.Error(why)
	}
	if err := os.WriteFile(filepath.Join(lost, "#12"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if Occupied(data, "sign") == "" {
		t.Error("what fsck has saved would be removed")
	}
}
