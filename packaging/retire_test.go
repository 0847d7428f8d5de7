package packaging

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRetireRemovesOnlyUnitsThatWeWrote(t *testing.T) {
	first, err := os.ReadFile("testdata/first-release.service")
	if err != nil {
		t.Fatal(err)
	}
	now := Unit(Node, "/opt/crm")
	for name, c := range map[string]struct {
		text string
		want error
	}{
		"this version":        {now, nil},
		"an older systemd":    {For(252, now), nil},
		"the first release":   {string(first), nil},
		"another setting":     {now + "[Service]\nNice=0\n", ErrChanged},
		"another daemon flag": {strings.Replace(now, "crm agent", "crm agent --drain-limit 9m", 1), ErrChanged},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			unit, link := filepath.Join(root, "etc/systemd/system", Node), filepath.Join(root, "etc/systemd/system/multi-user.target.wants", Node)
			if err := errors.Join(os.MkdirAll(filepath.Dir(link), 0o755), os.WriteFile(unit, []byte(c.text), 0o644), os.Symlink(unit, link)); err != nil {
				t.Fatal(err)
			}
			if path, err := Retire(root, Node); path != unit || !errors.Is(err, c.want) {
				t.Fatalf("got %q, %v; want %v", path, err, c.want)
			}
			_, missing := os.Stat(unit)
			enabled, _ := os.Readlink(link)
			if removed := c.want == nil; removed != (missing != nil) || removed != (enabled == UnitDir+"/"+Node) {
				t.Errorf("the unit: %v; the link leads to %s", missing, enabled)
			}
		})
	}
}

func TestRetireLeavesAMaskedUnit(t *testing.T) {
	root := t.TempDir()
	unit := filepath.Join(root, "etc/systemd/system", Node)
	if err := errors.Join(os.MkdirAll(filepath.Dir(unit), 0o755), os.Symlink("/dev/null", unit)); err != nil {
		t.Fatal(err)
	}
	if path, err := Retire(root, Node); path != "" || err != nil {
		t.Errorf("got %q, %v", path, err)
	}
}
