package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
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

func TestAVolatileFileSurvivesAFullDisk(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if err := errors.Join(WriteVolatile(path, []byte("old"), 0o600), os.Symlink("/dev/full", path+".new")); err != nil {
		t.Fatal(err)
	}
	if err := WriteVolatile(path, []byte("new"), 0o600); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("the write returned %v", err)
	}
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() {
		t.Fatalf("the file was replaced: %v, %v", info, err)
	}
	if got, _ := os.ReadFile(path); string(got) != "old" {
		t.Errorf("the content is %q", got)
	}
}
