package packaging

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The manual calls those versions tested that 'make versions' runs.
func TestTheManualHasTheTestedVersions(t *testing.T) {
	firsts := func(path, section, pattern string) (found []string) {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		_, part, _ := strings.Cut(string(text), section)
		part, _, _ = strings.Cut(part, "\n## ")
		for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(part, -1) {
			found = append(found, m[1])
		}
		return found
	}
	for agent, page := range map[string]string{"postgres": "postgresql.md", "mariadb": "mariadb.md"} {
		run := firsts("tested-versions.txt", "", `(?m)^`+agent+` +(\S+)`)
		told := firsts("../docs/"+page, "\n## Versions\n", `(?m)^\| ([0-9.]+) `)
		if len(run) == 0 || !slices.Equal(run, told) {
			t.Errorf("tested-versions.txt has %s %q, and the table in %s %q", agent, run, page, told)
		}
	}
}
