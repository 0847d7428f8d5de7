package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestAFileIsReplacedWholeOrNotAtAll(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "file")
	want := func(err, wantErr error, text string, mode fs.FileMode) {
		t.Helper()
		got, _ := os.ReadFile(path)
		entries, _ := os.ReadDir(dir)
		if !errors.Is(err, wantErr) || string(got) != text || len(entries) != 1 {
			t.Fatalf("error %v, content %q, directory %v", err, got, entries)
		}
		if info, _ := os.Stat(path); info.Mode() != mode {
			t.Errorf("permissions %v, want %v", info.Mode(), mode)
		}
	}
	want(Replace(path, 0o666, Bytes([]byte("o"), []byte("ne"))), nil, "one", 0o666)
	want(WriteFile(path, []byte("two"), 0o600), nil, "two", 0o666)
	full := errors.New("the disk is full")
	want(Replace(path, 0o600, func(f *os.File) error { return errors.Join(Bytes([]byte("th"))(f), full) }), full, "two", 0o666)
	want(Replace(path, 0o600, Bytes([]byte("three"))), nil, "three", 0o600)
}
