package rollcmd

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

// A roll's command has no input, so dpkg fails if it has to ask about a modified configuration file.
func TestUpgradeExamplesNeedNoInput(t *testing.T) {
	manual, err := os.ReadFile("../../../../docs/rolling.md")
	if err != nil {
		t.Fatal(err)
	}
	examples := regexp.MustCompile(`crm roll .*-- .*(apt-get|dpkg) .*`).FindAllString(string(manual)+Roll(&console.App{}).Example, -1)
	if len(examples) == 0 {
		t.Fatal("no example upgrades a package")
	}
	for _, line := range examples {
		if !strings.Contains(line, "--force-confold") {
			t.Errorf("dpkg may prompt: %s", line)
		}
	}
}
