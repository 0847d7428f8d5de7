package postgres

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/agents/internal/logfile"
)

func TestTheServerRunsAsFromItsPackage(t *testing.T) {
	s := settings{data: "/var/lib/postgresql/15/main", config: filepath.Join(t.TempDir(), "postgresql.conf")}
	text := "# NO = 1\nTZ = UTC # why\n KRB5_KTNAME='/etc/it''s a#key'\n"
	if err := os.WriteFile(filepath.Join(filepath.Dir(s.config), "environment"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := s.serverEnvironment()[2:]; !slices.Equal(got, []string{"TZ=UTC", "KRB5_KTNAME=/etc/it's a#key"}) {
		t.Errorf("environment %q", got)
	}
	if got := s.packageUnit().Names; !slices.Equal(got, []string{"postgresql@15-main.service"}) {
		t.Errorf("unit %q", got)
	}
}

func TestTheLogIsWhereItLasts(t *testing.T) {
	s, lasting := settings{name: "db", data: "/srv/db"}, t.TempDir()
	for dir, want := range map[string]string{lasting: lasting + "/db.log", "/dev/null/logs": "/run/db.log"} {
		if got := logfile.Choose(s.logFiles(Config{RunDir: "/run", LogDir: dir})); got != want {
			t.Errorf("with %s the log is %s", dir, got)
		}
	}
}
