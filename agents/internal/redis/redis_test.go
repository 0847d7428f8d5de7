package redis

import (
	"os"
	"path/filepath"
	"testing"
)

func TestCovers(t *testing.T) {
	for other, want := range map[string]bool{
		"new 900 old 501": true, "new 901 old 501": false,
		"old 500 0 -1": true, "old 501 0 -1": false, // written after the promotion
		"restarted 0 0 -1": false, "sibling 600 old 501": false, "   ": false,
	} {
		if got := (Dialect{}).Covers("new 900 old 501", other); got != want {
			t.Errorf("%q: %t", other, got)
		}
	}
}

func TestReadConfig(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a b.conf")
	include := "include " + quote(file) + "\r\n"
	if err := os.WriteFile(file, []byte(include+"  RequirePass \"a b\"\r\n# dir /old\r\nbind 127.0.0.1\r\nlogfile ''"), 0o600); err != nil {
		t.Fatal(err)
	}
	c := readConfig("logfile /a\n" + include + "bind\t* -::*")
	if c["requirepass"] != "a b" || c["dir"] != "" || c["logfile"] != "" || !listens(c["bind"], "192.0.2.1") || listens("127.0.0.1 -::1", "192.0.2.1") {
		t.Error(c)
	}
}
