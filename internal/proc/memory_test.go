package proc

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// A pipe without a writer blocks a reader, as the locked memory of a process does.
func TestAHungReadIsGivenUp(t *testing.T) {
	path := filepath.Join(t.TempDir(), "environ")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	isHung := func() bool { _, hung := hungReads.Load(path); return hung }
	if text := readUnlessHung(path); text != nil || !isHung() {
		t.Fatalf("read %q, remembered: %v", text, isHung())
	}
	if err := os.WriteFile(path, nil, 0o600); err != nil || !testenv.PollFor(testenv.Hang, func() bool { return !isHung() }) {
		t.Errorf("the file is still skipped after the read has returned: %v", err)
	}
}
