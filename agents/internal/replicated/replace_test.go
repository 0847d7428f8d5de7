package replicated

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// Wherever a replacement ends, the data folder has one whole database afterwards.
func TestTheOldDatabaseStaysUntilTheCopyIsComplete(t *testing.T) {
	o := Owner{UID: uint32(os.Getuid()), GID: uint32(os.Getgid())}
	write := func(data, text string, names ...string) (err error) {
		for _, name := range names {
			path := filepath.Join(data, name)
			err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600))
		}
		return err
	}
	old, copied := map[string]string{"sign": "old", "a": "old"}, map[string]string{"sign": "new", "b": "new"}
	for name, c := range map[string]struct {
		run  func(data string) error
		want map[string]string
	}{
		"complete": {func(data string) error {
			return Replace(data, "sign", o, func() error { return write(data, "new", "sign", "b") })
		}, copied},
		"the primary is lost": {func(data string) error {
			if Replace(data, "sign", o, func() error { return errors.Join(write(data, "new", "sign", "b"), errors.New("lost")) }) == nil {
				return errors.New("no error")
			}
			return nil
		}, old},
		"power fails during the copy": {func(data string) error {
			return errors.Join(keep(data), write(data, "new", "sign", "b"), PutBack(data))
		}, old},
		"power fails while files move": {func(data string) error {
			return errors.Join(write(data, "old", movingFolder+"/a", "../data.holdfast-copy"), os.Remove(filepath.Join(data, "a")), PutBack(data))
		}, old},
		"power fails after the copy": {func(data string) error {
			return errors.Join(keep(data), write(data, "new", "sign", "b"), os.Remove(data+".holdfast-copy"), PutBack(data))
		}, copied},
	} {
		data := filepath.Join(t.TempDir(), "data")
		if err := errors.Join(write(data, "old", "sign", "a"), c.run(data)); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		got := map[string]string{}
		entries, _ := os.ReadDir(data)
		for _, e := range entries {
			text, _ := os.ReadFile(filepath.Join(data, e.Name()))
			got[e.Name()] = string(text)
		}
		if !reflect.DeepEqual(got, c.want) || exists(data+".holdfast-copy") {
			t.Errorf("%s: the folder has %v, want %v and no note", name, got, c.want)
		}
	}
}

func TestACopyNeedsRoomBesideTheOldData(t *testing.T) {
	data := t.TempDir()
	file := filepath.Join(data, "log")
	if err := errors.Join(os.WriteFile(file, nil, 0o600), os.Truncate(file, 8<<40)); err != nil {
		testenv.Missing(t, "needs large sparse files: %v", err)
	}
	if with, without := NoRoomForTwo(data), NoRoomForTwo(data, "log"); !strings.Contains(with, "in addition to the old data") || without != "" {
		t.Errorf("with the file: %q; without: %q", with, without)
	}
}

// An overlay does not rename the folders of its lower layer.
func TestADatabaseInAnOverlayIsKeptAndPutBack(t *testing.T) {
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, ""); err != nil {
		testenv.Missing(t, "needs to mount a tmpfs: %v", err)
	}
	defer func() { _ = unix.Unmount(dir, unix.MNT_DETACH) }()
	for _, name := range []string{"lower/data/schema/deep", "upper", "work", "top"} {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o750); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(dir+"/lower/data/schema/deep/table", []byte("rows"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount("overlay", dir+"/top", "overlay", 0, "lowerdir="+dir+"/lower,upperdir="+dir+"/upper,workdir="+dir+"/work"); err != nil {
		testenv.Missing(t, "needs to mount an overlay: %v", err)
	}
	data := dir + "/top/data"
	if err := keep(data); err != nil || exists(data+"/schema") {
		t.Fatalf("the database is not set aside: %v", err)
	}
	if err := PutBack(data); err != nil {
		t.Fatal(err)
	}
	text, _ := os.ReadFile(data + "/schema/deep/table")
	if info, err := os.Stat(data + "/schema"); err != nil || info.Mode().Perm() != 0o750 || string(text) != "rows" {
		t.Errorf("put back: %q, %v, %v", text, info, err)
	}
}
