package configure

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestOptionDefaultsAreThoseOfTheReference(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/reference/configuration.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range optionDefaults {
		row := "(?m)^\\| `" + strings.ReplaceAll(o[0], " ", "`, `") + "` \\|[^|]*\\| `" + o[1] + "` \\|"
		if !regexp.MustCompile(row).Match(page) {
			t.Errorf("the reference does not give %s the default %s", o[0], o[1])
		}
	}
}
