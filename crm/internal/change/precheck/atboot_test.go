package precheck

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

func TestADatabaseThatStartsAtBoot(t *testing.T) {
	etc := t.TempDir()
	for name, text := range map[string]string{
		"systemd/system/multi-user.target.wants/postgresql.service": "",
		"systemd/system/multi-user.target.wants/mariadb.service":    "",
		"postgresql/15/main/start.conf":                             "# manual: by hand\nauto\n",
		"postgresql/15/shop/start.conf":                             "manual\n",
	} {
		path := filepath.Join(etc, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	postgres, mariadb := agents.Spec{Class: agents.BuiltIn, Type: "postgres"}, agents.Spec{Class: agents.BuiltIn, Type: "mariadb"}
	for _, x := range []struct {
		agent agents.Spec
		data  string
		warns bool
	}{
		{postgres, "/var/lib/postgresql/15/main/", true},
		{postgres, "/var/lib/postgresql/15/shop", false},
		{postgres, "/srv/pg", false},
		{mariadb, "", true},
		{mariadb, "/var/lib/mariadb/", true},
		{mariadb, "/var/lib/mysql2", false},
		{redis, "", false},
		{drbd, "", false},
	} {
		if got := remarkOnBoot(etc, x.agent, map[string]string{"data": x.data}); (got != "") != x.warns {
			t.Errorf("%s on %q: %q", x.agent, x.data, got)
		}
	}
}
