package lint_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
)

func TestPromotableOCFDatabases(t *testing.T) {
	for agent, code := range map[string]finding.Code{"redis": lint.OCFRedis, "mysql": lint.OCFMySQL} {
		for format, want := range map[string]bool{
			"resource \"ocf:heartbeat:%s\" \"db\" {\npromotable {}\n}\n": true,
			"resource \"ocf:heartbeat:%s\" \"db\" {}\n":                  false,
			"resource \"%s\" \"db\" {\npromotable {}\n}\n":               false,
		} {
			text := fmt.Sprintf(format, agent)
			_, found := decodeText(text, config.Options{})
			if found.HasErrors() || slices.ContainsFunc(found, func(d config.Diagnostic) bool { return d.Code == code }) != want {
				t.Errorf("%s%s", text, found)
			}
		}
	}
}
