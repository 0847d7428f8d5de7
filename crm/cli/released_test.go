package cli

import (
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

// TestReleasedCommandsAndFlagsExist compares the command tree with those of the
// releases. crm/internal/compat/testdata/record.sh wrote the lists, using spellings.
func TestReleasedCommandsAndFlagsExist(t *testing.T) {
	for _, release := range []string{"284fcca", "3235d6a7", "7001a8f5", "3ff819b6"} {
		t.Run(release, func(t *testing.T) { testSpellings(t, release) })
	}
}

func testSpellings(t *testing.T, release string) {
	released, err := os.ReadFile("../internal/compat/testdata/" + release + "/commands.txt")
	if err != nil || len(released) == 0 {
		t.Fatalf("no list of the released commands: %v", err)
	}
	now := spellings("crm", newRoot(console.NewApp(nil, io.Discard, io.Discard)))
	for line := range strings.Lines(string(released)) {
		path, flags, _ := strings.Cut(line, ":")
		if now[path] == nil {
			t.Errorf("%s is gone", path)
			continue
		}
		for flag := range strings.FieldsSeq(flags) {
			if !slices.Contains(now[path], flag) {
				t.Errorf("%s no longer takes %s", path, flag)
			}
		}
	}
}

// spellings maps cmd and all commands below it, under each of their aliases, to their
// flags. A flag that needs a value ends in "=".
func spellings(path string, cmd *cobra.Command) map[string][]string {
	all := map[string][]string{path: {}}
	add := func(f *pflag.Flag) {
		value := ""
		if f.NoOptDefVal == "" {
			value = "="
		}
		all[path] = append(all[path], "--"+f.Name+value)
		if f.Shorthand != "" {
			all[path] = append(all[path], "-"+f.Shorthand+value)
		}
	}
	cmd.LocalFlags().VisitAll(add)
	cmd.InheritedFlags().VisitAll(add)
	for _, sub := range cmd.Commands() {
		for _, name := range append([]string{sub.Name()}, sub.Aliases...) {
			maps.Copy(all, spellings(path+" "+name, sub))
		}
	}
	return all
}
