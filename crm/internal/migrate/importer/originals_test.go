package importer

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// These tests give generated texts with doubled and misplaced settings to the import and to the programs
// that they were written for. The import must take the value that the program takes, even if it warns about the setting.

const generatedTexts = 20

// generator makes the texts of one seed. HOLDFAST_IMPORT_SEED chooses others.
type generator struct {
	*rand.Rand
	lines []string
}

func generate(t *testing.T, text int) *generator {
	if !testenv.Soak() {
		t.Skip("it downloads crmsh, Pacemaker's tools and keepalived, and takes minutes: run 'make soak'")
	}
	if _, err := exec.LookPath("apt-get"); err != nil || os.Geteuid() != 0 {
		testenv.Missing(t, "it needs root on Debian")
	}
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("HOLDFAST_IMPORT_SEED"), "1"), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return &generator{Rand: rand.New(rand.NewPCG(seed, uint64(text)))}
}

// add adds lines, and returns their numbers.
func (g *generator) add(text string) (numbers []int) {
	for line := range strings.SplitSeq(text, "\n") {
		g.lines = append(g.lines, line)
		numbers = append(numbers, len(g.lines))
	}
	return numbers
}

func (g *generator) text() string { return strings.Join(g.lines, "\n") + "\n" }

func shuffled[T any](g *generator, list []T) []T {
	list = slices.Clone(list)
	g.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list
}

// withOriginals is a shell command that runs in a folder, and finds the real programs.
func withOriginals(t *testing.T, folder, command string) *exec.Cmd {
	script, err := filepath.Abs("../../../../packaging/with-originals")
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), script, "sh", "-ec", command)
	cmd.Dir = folder
	return cmd
}

func writeIn(t *testing.T, folder, name, text string) {
	if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// tally counts the settings that were compared.
type tally struct{ compared, agreed, remarked int }

// judge compares what the program and the import make of the setting in some lines.
func (y *tally) judge(t *testing.T, g *generator, r *Result, lines []int, theirs, ours string) {
	t.Helper()
	remarked := slices.ContainsFunc(slices.Concat(r.Remarks, r.Findings), func(m Remark) bool { return slices.Contains(lines, m.Pos.Line) })
	if y.compared++; remarked {
		y.remarked++
	}
	if theirs == ours {
		y.agreed++
		return
	}
	var said []string
	for _, n := range lines {
		said = append(said, fmt.Sprint(n, ": ", g.lines[n-1]))
	}
	t.Errorf("the program takes %q, the import %q:\n%s", theirs, ours, strings.Join(said, "\n"))
}

func (y *tally) report(t *testing.T) {
	t.Logf("%d texts, %d settings: %d agree, %d differ; %d have a remark",
		generatedTexts, y.compared, y.agreed, y.compared-y.agreed, y.remarked)
}
