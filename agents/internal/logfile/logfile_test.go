package logfile

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/testenv"
	"github.com/holdfast-ha/holdfast/internal/thread"
)

func TestAFullOrReadOnlyDiskIsPassedOver(t *testing.T) {
	for _, c := range []struct {
		options string
		flags   uintptr
		want    bool
	}{{"size=16m", 0, true}, {"size=16m", unix.MS_RDONLY, false}, {"size=4k", 0, false}, {"size=16m,nr_inodes=1", 0, false}} {
		dir, got, failed := t.TempDir(), false, make(chan error)
		thread.Go(func() {
			err := unix.Unshare(unix.CLONE_NEWNS)
			if err == nil {
				err = unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, "")
			}
			if err == nil {
				err = unix.Mount("logs", dir, "tmpfs", c.flags, c.options)
			}
			got = usable(filepath.Join(dir, "web.log"))
			failed <- err
		})
		if err := <-failed; err != nil {
			testenv.Missing(t, "needs root (to mount): %v", err)
		}
		if got != c.want {
			t.Errorf("%s, flags %d: usable is %t", c.options, c.flags, got)
		}
	}
}

func TestALogIsEmptiedWithoutRoomForItsEnd(t *testing.T) {
	log := filepath.Join(t.TempDir(), "web.log")
	if err := errors.Join(os.WriteFile(log, bytes.Repeat([]byte("x\n"), Max), 0o600), os.Mkdir(log+Previous, 0o700)); err != nil {
		t.Fatal(err)
	}
	failed := Trim(log)
	if info, err := os.Stat(log); failed == nil || err != nil || info.Size() != 0 {
		t.Errorf("trim: %v; the log: %v, %v", failed, info, err)
	}
}
