package atomicfile

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// contents lists all below a folder, with the text of each file.
func contents(t *testing.T, dir string) (out string) {
	t.Helper()
	must(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if text, _ := os.ReadFile(path); path != dir {
			out += strings.TrimPrefix(path, dir) + "=" + string(text) + " "
		}
		return err
	}))
	return out
}

func TestAFileKeepsItsModeAndGetsItsFolders(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "a/b/f")
	s, err := Stage(path, strings.NewReader("one"), 0o640, "")
	must(t, err)
	if s.Discard(); contents(t, dir) != "" {
		t.Errorf("a discarded file leaves %s", contents(t, dir))
	}
	must(t, Write(path, strings.NewReader("one"), 0o640, ""), Write(path, strings.NewReader("two"), 0, ""))
	f, access, err := Open(path)
	must(t, err, f.Close())
	if got := contents(t, dir); got != "/a= /a/b= /a/b/f=two " || access.Mode != 0o640 {
		t.Errorf("%s, %v", got, access)
	}
}

func TestWhatFailsLeavesTheOldFile(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(dir+"/f", []byte("old"), 0o600), os.Symlink("f", dir+"/link"), os.Symlink("loop", dir+"/loop"))
	before := contents(t, dir)
	for want, err := range map[string]error{
		"torn":            Write(dir+"/f", io.MultiReader(strings.NewReader("ne"), iotest.ErrReader(errors.New("torn"))), 0, ""),
		"no user":         Write(dir+"/f", strings.NewReader("new"), 0, "nobody-at-all"),
		"no group":        Write(dir+"/f", strings.NewReader("new"), 0, ":nobody-at-all"),
		"not a directory": Write(dir+"/f/g", strings.NewReader("new"), 0, ""),
		"is a directory":  Write(dir, strings.NewReader("new"), 0, ""),
		"symbolic link":   Write(dir+"/link", strings.NewReader("new"), 0, ""),
		"too many levels": Write(dir+"/loop/f", strings.NewReader("new"), 0, ""),
		"slash":           Write("f", strings.NewReader("new"), 0, ""),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
	if after := contents(t, dir); after != before {
		t.Errorf("before: %s\nafter: %s", before, after)
	}
}

func TestOnlyOwnLinksAreFollowed(t *testing.T) {
	dir := t.TempDir()
	must(t, os.Mkdir(dir+"/real", 0o755), os.Mkdir(dir+"/home", 0o755), os.Symlink("../real", dir+"/home/link"))
	must(t, Write(dir+"/home/link/f", strings.NewReader("one"), 0, ""))
	if os.Geteuid() != 0 {
		testenv.Missing(t, "only root can give a link away")
	}
	for _, theirs := range []string{"/home", "/home/link"} {
		must(t, os.Lchown(dir+theirs, 4711, 4711))
		_, _, read := Open(dir + "/home/link/f")
		if written := Write(dir+"/home/link/f", strings.NewReader("two"), 0, ""); read == nil || written == nil {
			t.Errorf("%s is another user's: %v, %v", theirs, read, written)
		}
		must(t, os.Lchown(dir+theirs, 0, 0))
	}
	if got := contents(t, dir+"/real"); got != "/f=one " {
		t.Error(got)
	}
}

func TestWhatACrashHasLeftIsSwept(t *testing.T) {
	dir := t.TempDir()
	left, err := Stage(dir+"/f", strings.NewReader("left"), 0, "")
	must(t, err, os.Chtimes(left.Path(), time.Time{}, time.Now().Add(-2*abandoned)))
	defer left.Discard()
	current, err := Stage(dir+"/f", strings.NewReader("current"), 0, "")
	must(t, err, Write(dir+"/g", strings.NewReader(""), 0, ""), current.Commit())
	if got := contents(t, dir); got != "/f=current /g= " {
		t.Error(got)
	}
}
