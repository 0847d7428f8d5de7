package delivery

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/examples"
)

const debianHBA = `# The methods include "password".
local all postgres peer
local all all peer
host all all 127.0.0.1/32 scram-sha-256
host all all ::1/128 scram-sha-256
local replication all peer
host replication all 127.0.0.1/32 scram-sha-256
host replication all ::1/128 scram-sha-256
`

func TestRemovedLines(t *testing.T) {
	template, err := examples.Files.ReadFile("postgres-replica/postgres.hcl")
	if err != nil {
		t.Fatal(err)
	}
	const hidden = "1 line (not shown: the file may hold secrets)"
	for _, x := range []struct {
		name      string
		mode      os.FileMode
		secrets   []string
		old, want string
	}{
		{"pg_hba.conf", 0o640, nil, debianHBA, ""},
		{"pg_hba.conf", 0o640, nil, debianHBA + "local  app\tall peer", `1 line: "local app all peer"`},
		{"pg_hba.conf", 0o640, nil, "local all all ldap ldapbindpasswd=tiger", hidden},
		{"long", 0o644, nil, strings.Repeat("a\n", 20), "20 lines: " + strings.Repeat(`"a", `, 7) + `"a" and 12 more`},
		{"private", 0o640, nil, "tiger", hidden},
		{"template", 0o644, []string{"s"}, "tiger", hidden},
		{"redis.conf", 0o644, nil, "requirepass tiger", hidden},
		{"haproxy.cfg", 0o644, nil, "stats auth scott:tiger", hidden},
		{"pem", 0o644, nil, "-----BEGIN PRIVATE KEY-----", hidden},
		{"binary", 0o644, nil, "a\x00", ""},
	} {
		path := filepath.Join(t.TempDir(), x.name)
		if err := errors.Join(os.WriteFile(path, []byte(x.old), x.mode), os.Chmod(path, x.mode)); err != nil {
			t.Fatal(err)
		}
		n := Node{StateDir: t.TempDir(), Secret: func(string) (string, error) { return "lion", nil }}
		if got := n.Removed(t.Context(), file.Spec{Path: path, Content: template, Secrets: x.secrets}, file.Facts{}); got != x.want {
			t.Errorf("%s: got %q, want %q", x.name, got, x.want)
		}
	}
}
