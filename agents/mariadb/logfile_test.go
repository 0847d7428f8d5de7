package mariadb

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

func TestALogIsBounded(t *testing.T) {
	path := filepath.Join(t.TempDir(), "db.log")
	server, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	for _, x := range [][3]string{{"one\n", "one\n", ""}, {"two\n", "", "one\ntwo\n"}, {"3\n", "3\n", "one\ntwo\n"}, {"four\n", "", "3\nfour\n"}} {
		_, err := server.WriteString(x[0])
		if err := errors.Join(err, boundLog(path, 5, replicated.Owner{})); err != nil {
			t.Fatal(err)
		}
		now, _ := os.ReadFile(path)
		if old, _ := os.ReadFile(path + ".1"); string(now) != x[1] || string(old) != x[2] {
			t.Errorf("after %q: %q and %q", x[0], now, old)
		}
	}

	link := path + ".link"
	if err := os.Symlink(path+".1", link); err != nil {
		t.Fatal(err)
	}
	err = boundLog(link, 1, replicated.Owner{})
	if old, _ := os.ReadFile(path + ".1"); err == nil || len(old) == 0 {
		t.Errorf("a link was followed: %v", err)
	}
}
