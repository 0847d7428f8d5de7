package golden

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// casesPerLine keeps a file of fingerprints short.
const casesPerLine = 50

// Fingerprints compares the output for generated cases with a file of checksums. It finds changes of behaviour in
// more combinations than anyone could write down, but cannot tell whether the old or the new behaviour is right.
//
// run returns the input of a case, and its output in parts. Each part has a checksum of its own, so that a new
// wording can be told from a new decision. If HOLDFAST_GENERATED names a directory, all cases are written there.
// To review a change, write them before and after the change, and compare the directories.
func Fingerprints(t *testing.T, path string, cases int, parts []string, run func(number int) (input string, output []string)) {
	t.Helper()
	directory := os.Getenv("HOLDFAST_GENERATED")
	recorded, _ := os.ReadFile(path) // File reports a missing one
	var all strings.Builder
	fmt.Fprintln(&all, "cases", strings.Join(parts, " "))
	for first := 0; first < cases; first += casesPerLine {
		sums := make([]uint32, len(parts))
		for number := first; number < first+casesPerLine; number++ {
			text, output := run(number)
			for i, part := range output {
				sums[i] = crc32.Update(sums[i], crc32.IEEETable, []byte(part))
				if directory != "" {
					text += "-- " + parts[i] + " --\n" + part
				}
			}
			if directory != "" {
				writeCase(t, filepath.Join(directory, fmt.Sprintf("%s-%05d.txt", t.Name(), number)), text)
			}
		}
		line := fmt.Sprintf("%d-%d %08x\n", first, first+casesPerLine-1, sums)
		if !*rewrite && directory == "" && !strings.Contains(string(recorded), line) {
			t.Fatalf("%s lacks this line for %v:\n%sTo see what has changed, run the test with HOLDFAST_GENERATED=DIRECTORY before and after "+
				"your change,\nand compare the directories. -rewrite accepts the change.", path, parts, line)
		}
		all.WriteString(line)
	}
	File(t, path, all.String())
}

func writeCase(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// Dice makes the choices for one generated case. They are the same in every run.
type Dice struct{ *rand.Rand }

// NewDice returns the dice of the case with this number.
func NewDice(number int) Dice { return Dice{rand.New(rand.NewPCG(1, uint64(number)))} }

// Chance is true once in odds times.
func (d Dice) Chance(odds int) bool { return d.IntN(odds) == 0 }

// Pick returns one of the choices.
func (d Dice) Pick(choices ...string) string { return choices[d.IntN(len(choices))] }
