package cli

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/holdfast-ha/holdfast/crm/crmsh"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/replaced"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// runManual runs the commands of testdata/crmsh-commands.txt, and checks that each does what the
// file says. It prints how many there are of each kind.
func runManual(ts *testscript.TestScript, _ bool, _ []string) {
	text, err := os.ReadFile("testdata/crmsh-commands.txt")
	ts.Check(err)
	counts, wrong := map[string]int{}, []string{}
	for line := range strings.Lines(string(text)) {
		if line == "\n" || line[0] == '#' {
			continue
		}
		fields := append(strings.Split(line, "|"), "", "")
		kind, command, pattern, how := strings.TrimSpace(fields[0]), strings.TrimSpace(fields[1]), strings.TrimSpace(fields[2]), strings.TrimSpace(fields[3])
		output, failed := runTyped(ts, command)
		answered := regexp.MustCompile("(?m)"+pattern).MatchString(output) && (kind != "replaced" || pattern != "" || hasAdvice(output))
		if !answered || failed != (kind == "replaced") || (how != "") != (kind == "otherwise") {
			wrong = append(wrong, line+output)
		}
		counts[kind]++
	}
	if len(wrong) > 0 {
		ts.Fatalf("these commands do something else:\n%s", strings.Join(wrong, "\n"))
	}
	for _, kind := range []string{"works", "otherwise", "replaced"} {
		_, err := ts.Stdout().Write([]byte(kind + " " + plain.Count(counts[kind], "command") + "\n"))
		ts.Check(err)
	}
}

func runTyped(ts *testscript.TestScript, command string) (output string, failed bool) {
	words, err := crmsh.Split(os.Expand(command, ts.Getenv))
	ts.Check(err)
	if lines, ok := strings.CutPrefix(command, "shell "); ok {
		words = []string{"-f", ts.MkAbs("batch")}
		ts.Check(os.WriteFile(words[1], []byte(strings.ReplaceAll(lines, ";", "\n")), 0o600))
	}
	err = ts.Exec("crm", append([]string{"-y"}, words...)...)
	return ts.ReadFile("stdout") + ts.ReadFile("stderr"), err != nil
}

func hasAdvice(output string) bool {
	all := slices.Collect(maps.Values(replaced.Words()))
	for _, words := range replaced.Arguments() {
		all = slices.AppendSeq(all, maps.Values(words))
	}
	return slices.ContainsFunc(all, func(advice string) bool { return strings.Contains(output, "("+advice+")") })
}
