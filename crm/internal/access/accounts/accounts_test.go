package accounts

import (
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/testenv"
	"github.com/holdfast-ha/holdfast/internal/thread"
)

func TestTheKernelGivesManyGroups(t *testing.T) {
	if os.Geteuid() != 0 {
		testenv.Missing(t, "needs root, to be in other groups")
	}
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: filepath.Join(t.TempDir(), "s")})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	var groups []int
	want := []uint32{uint32(os.Getegid())}
	for gid := 5000; gid < 5100; gid++ {
		groups, want = append(groups, gid), append(want, uint32(gid))
	}
	dialed := make(chan error)
	thread.Go(func() {
		err := unix.Setgroups(groups)
		if err == nil {
			var c net.Conn
			if c, err = net.Dial("unix", l.Addr().String()); err == nil {
				err = c.Close()
			}
		}
		dialed <- err
	})
	if err := <-dialed; err != nil {
		t.Fatal(err)
	}
	c, err := l.AcceptUnix()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if ids, err := OfPeer(c); err != nil || ids.UID != 0 || !slices.Equal(ids.Groups, want) {
		t.Errorf("%+v, %v", ids, err)
	}
}

func TestNamesOfADirectoryServiceAreAskedOnce(t *testing.T) {
	dir := t.TempDir()
	script := "#!/bin/sh\necho \"$*\" >>" + dir + "/calls\n" +
		"case $1 in passwd) echo 'ada@example.com:*:700001:700002::/:/bin/sh';; group) echo 'db admins:*:700002:';; esac\nexit 2\n"
	if err := os.WriteFile(filepath.Join(dir, "getent"), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
	var n Names
	for range 2 {
		got := append(n.Groups([]uint32{0, 700002, 700003}), n.User(700001), n.User(700009))
		if want := []string{"root", "db admins", "ada@example.com", "uid700009"}; !slices.Equal(got, want) {
			t.Errorf("%q", got)
		}
	}
	if calls, _ := os.ReadFile(filepath.Join(dir, "calls")); string(calls) != "group 700002 700003\npasswd 700001\npasswd 700009\n" {
		t.Errorf("getent was called with:\n%s", calls)
	}
}

func TestAMissingAccountIsNotAFailedLookup(t *testing.T) {
	var n Names
	if groups, err := n.GroupsOf(t.Context(), "root"); err != nil || !slices.Contains(groups, "root") {
		t.Errorf("root: %q, %v", groups, err)
	}
	if _, err := n.GroupsOf(t.Context(), "-no such user"); err != ErrNoUser {
		t.Errorf("no account: %v", err)
	}
	t.Setenv("PATH", t.TempDir())
	if _, err := n.GroupsOf(t.Context(), "root"); err == nil || err == ErrNoUser {
		t.Errorf("no program: %v", err)
	}
}
