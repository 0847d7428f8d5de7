package daemon

import (
	"os"
	"path/filepath"
	"testing"
)

func TestEnablingAUnitIsNoticed(t *testing.T) {
	units := t.TempDir()
	wants := filepath.Join(units, "multi-user.target.wants")
	if err := os.Mkdir(wants, 0o755); err != nil {
		t.Fatal(err)
	}
	before := linksStamp(units)
	if err := os.Symlink("/lib/systemd/system/nginx.service", filepath.Join(wants, "nginx.service")); err != nil {
		t.Fatal(err)
	}
	if linksStamp(units) == before {
		t.Error("the stamp is the same")
	}
}
