package repotest

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// The process agent adopts a running copy of its command. With a usual command, a script's cluster
// would stop the process of another test, or of the developer.
func TestScriptsAdoptNoStrangers(t *testing.T) {
	usual := regexp.MustCompile(`(?m)^(job )?.*command *= *["']?(/bin/)?sleep \d+["'].*`)
	scripts, err := filepath.Glob(filepath.Join(root, "crm/cli/testdata/script/*.txtar"))
	if err != nil || len(scripts) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	for _, script := range scripts {
		text, err := os.ReadFile(script)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range usual.FindAllSubmatch(text, -1) {
			if isJob := found[1] != nil; !isJob {
				t.Errorf("%s: %s: add .7 to the seconds", script, found[0])
			}
		}
	}
}
