package storage

import (
	"os"
	"path/filepath"
	"testing"

	"go.etcd.io/etcd/client/pkg/v3/fileutil"
)

// TestInUse: a log belongs to the process that has a segment locked, for as long as that
// lasts.
func TestInUse(t *testing.T) {
	dir := t.TempDir()
	expect := func(when string, want bool) {
		t.Helper()
		if got, err := InUse(dir); err != nil || got != want {
			t.Errorf("%s: %v, %v", when, got, err)
		}
	}
	expect("without a log", false)
	if err := os.MkdirAll(logDir(dir), 0o700); err != nil {
		t.Fatal(err)
	}
	held, err := fileutil.LockFile(filepath.Join(logDir(dir), "0.wal"), os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	expect("while it is open", true)
	expect("asked again", true)
	if err := held.Close(); err != nil {
		t.Fatal(err)
	}
	expect("after that", false)
}
