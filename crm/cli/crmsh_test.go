package cli

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/replaced"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestOptionDefaultsAreThoseOfTheReference(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/configuration.md")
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

// A replaced word must not be a command, and the commands in its advice must be.
func TestReplacedWordsPointToCommands(t *testing.T) {
	root := newRoot(testApp())
	exists := func(line string) bool {
		cmd, rest, err := root.Find(strings.Fields(line)[1:])
		return err == nil && (len(rest) == 0 || !cmd.HasSubCommands())
	}
	for word, advice := range replaced.Words() {
		if exists(word) {
			t.Errorf("%s is a command", word)
		}
		for _, line := range regexp.MustCompile(`crm( [a-z][a-z_-]*)+`).FindAllString(advice, -1) {
			if !exists(line) {
				t.Errorf("%s: there is no %s", word, line)
			}
		}
	}
	for command, words := range replaced.Arguments() {
		for pattern, advice := range words {
			regexp.MustCompile(pattern)
			for _, line := range append(regexp.MustCompile(`crm( [a-z][a-z_-]*)+`).FindAllString(advice, -1), command) {
				if !exists(line) {
					t.Errorf("%s %s: there is no %s", command, pattern, line)
				}
			}
		}
	}
}

func TestImportReadsEveryEncoding(t *testing.T) {
	wide := func(text string, width int, big bool) string {
		var out []byte
		for _, c := range text {
			unit := []byte{byte(c), byte(c >> 8), 0, 0}[:width]
			if big {
				slices.Reverse(unit)
			}
			out = append(out, unit...)
		}
		return string(out)
	}
	translated := func(text string) string {
		var out, errs strings.Builder
		if code := Main([]string{"crm", "import", "-"}, strings.NewReader(text), &out, &errs); code != 0 {
			t.Errorf("%q: exit code %d: %s", text, code, &errs)
		}
		return out.String()
	}
	for _, text := range []string{
		"# Köln\nnode n1 \\\n  attributes a=b\n",
		"# Köln\npcs node attribute n1 \\\n  a=b\n",
		"# Köln\ntotem {\n  cluster_name: c\n}\n",
		"<?xml version='1.0' encoding='UTF-16'?>\n<!-- Köln -->\n<nodes><node id='1' uname='n1'/></nodes>\n",
	} {
		want, windows := translated(text), "\ufeff"+strings.ReplaceAll(text, "\n", "\r\n")
		if !strings.HasPrefix(want, "# Köln\n") {
			t.Errorf("%q gives %q", text, want)
		}
		for _, saved := range []string{
			windows, wide(windows, 2, false), wide(text, 2, true), wide(windows, 4, false), wide(windows, 4, true),
			strings.ReplaceAll(text, "\n", "\r"), strings.ReplaceAll(text, "ö", "\xf6"),
		} {
			if got := translated(saved); got != want {
				t.Errorf("%q gives %q, want %q", saved, got, want)
			}
		}
	}
}

func TestOnlyAMovingFenceDeviceNeedsNoQuestion(t *testing.T) {
	all, to := []api.Resource{{ID: "power", Agent: "stonith:ipmi"}, {ID: "web", Agent: "vip"}}, []policy.Placement{{Node: "n2"}}
	if !deviceMoves(all, "power", to) || deviceMoves(all, "power", nil) || deviceMoves(all, "web", to) {
		t.Error("a device that moves needs no question; one that stops does, and so does a service that moves")
	}
}
