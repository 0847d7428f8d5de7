package filecopy

import (
	"archive/tar"
	"bytes"
	"errors"
	"os"
	"testing"
)

func TestCopyOfFileWithoutSize(t *testing.T) {
	var stream bytes.Buffer
	dir := t.TempDir()
	err := errors.Join(Pack(&stream, "/proc/sys/kernel/ostype"), Unpack(&stream, Target{Path: dir, Name: "copy"}))
	if text, _ := os.ReadFile(dir + "/copy"); err != nil || string(text) != "Linux\n" {
		t.Errorf("the copy contains %q: %v", text, err)
	}
}

func TestUnpackStaysInsideTheCopy(t *testing.T) {
	for _, name := range []string{"../file", "link/file", "link"} {
		var stream bytes.Buffer
		archive, dir := tar.NewWriter(&stream), t.TempDir()
		for _, h := range []tar.Header{{Name: ".", Typeflag: tar.TypeDir, Mode: 0o755}, {Name: "link", Typeflag: tar.TypeSymlink, Linkname: ".."}, {Name: name}} {
			if err := archive.WriteHeader(&h); err != nil {
				t.Fatal(err)
			}
		}
		if err := Unpack(&stream, Target{Path: dir, Name: "copy"}); err == nil {
			t.Errorf("%s was accepted", name)
		}
	}
}
