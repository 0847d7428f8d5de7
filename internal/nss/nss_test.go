package nss

import (
	"errors"
	"os"
	"slices"
	"testing"
)

const directory = `#!/bin/sh
case "$*" in
'passwd ada 1' | 'passwd 700001') echo 'ada 1:*:700001:700002::/home/ada:/bin/sh' ;;
'passwd malformed') echo 'malformed:*:x:1::/:/bin/sh' ;;
'group db admins') echo 'db admins:*:700003:' ;;
initgroups*) echo "$2     700003" ;;
*) exit 2 ;;
esac
`

func TestDirectoryAccounts(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/getent", []byte(directory), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
	for _, key := range []string{"ada 1", "700001"} {
		if u, err := User(key); err != nil || u.Uid != "700001" || u.HomeDir != "/home/ada" || !slices.Equal(GroupIDs(u), []uint32{700002, 700003}) {
			t.Errorf("user %s: %+v, %v", key, u, err)
		}
	}
	if g, err := Group("db admins"); err != nil || g.Gid != "700003" {
		t.Errorf("group: %+v, %v", g, err)
	}
	if u, err := User("malformed"); err == nil {
		t.Errorf("accepted %+v", u)
	}
	_, _ = answers.get(query{"initgroups", "root"}, Timeout) // a busy machine can need more than localWait
	if u, err := User("root"); err != nil || !slices.Contains(GroupIDs(u), 700003) {
		t.Errorf("a local user lacks its group from the directory (%v)", err)
	}
}

func TestUnknownUsers(t *testing.T) {
	for _, key := range []string{"", "no such user", "--help", "4294967296"} {
		if u, err := User(key); !errors.Is(err, ErrNotFound) {
			t.Errorf("%q: %+v, %v", key, u, err)
		}
	}
}
