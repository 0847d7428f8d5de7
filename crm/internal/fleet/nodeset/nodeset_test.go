package nodeset

import (
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func itself(word string) ([]string, error) { return []string{word}, nil }

func TestExamples(t *testing.T) {
	for expr, want := range map[string]string{
		"n3, n1,n2,n1":                    "n[1-3]",
		"n[1-10/3]":                       "n[1,4,7,10]",
		"n[1-5]!n2&n[1-3]^n7":             "n[1,3,7]",
		"n[09-99],n100,n9":                "n[9,09-99,100]",
		"r[1-2]n[1-2],r3n1":               "r[1-2]n[1-2],r3n1",
		"n1!n1":                           "",
		"n[1-999999999]":                  `"n[1-999999999]" is not a node set: it has more than 10000 names`,
		"n[1-9999]x[1-2]":                 `"n[1-9999]x[1-2]" is not a node set: it has more than 10000 names`,
		"n[1-9999],m[1-2]":                `"n[1-9999],m[1-2]" is not a node set: it has more than 10000 names`,
		"n[1-99999999999999999999999999]": `"n[1-99999999999999999999999999]" is not a node set: "1-99999999999999999999999999" is not a range such as 1-3`,
		"n[3-1]":                          `"n[3-1]" is not a node set: "3-1" is not a range such as 1-3`,
		"n[1-3/0]":                        `"n[1-3/0]" is not a node set: "1-3/0" is not a range such as 1-3`,
		"n[01-100]":                       `"n[01-100]" is not a node set: with leading zeros, both ends of "01-100" need the same length`,
		"n[1":                             `"n[1" is not a node set: its brackets do not match`,
		"n1]":                             `"n1]" is not a node set: its brackets do not match`,
		"n1,":                             `"n1," is not a node set: a name is missing`,
		"":                                `"" is not a node set: a name is missing`,
	} {
		names, err := Parse(expr, itself)
		got := Fold(names)
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s gives %s, want %s", expr, got, want)
		}
	}
}

// draw makes a set of some terms. Their names begin with a prefix, and have one number or two.
func draw(r *rand.Rand, prefix string, twoNumbers bool) string {
	numbers := func() string {
		var ranges []string
		for range 1 + r.IntN(3) {
			width, low := []int{1, 1, 1, 3}[r.IntN(4)], []int{0, 5, 95}[r.IntN(3)]+r.IntN(5)
			ranges = append(ranges, fmt.Sprintf("%0*d-%0*d%s", width, low, width, low+r.IntN(6), []string{"", "", "/2"}[r.IntN(3)]))
		}
		return "[" + strings.Join(ranges, ",") + "]"
	}
	var expr string
	for range 1 + r.IntN(4) {
		expr += string(",,,!&^"[r.IntN(6)]) + prefix + numbers() + []string{"", "", "", ".lan", "-b"}[r.IntN(5)]
		if twoNumbers {
			expr += "n" + numbers()
		}
	}
	return expr[1:]
}

// TestAgainstClusterShell gives all sets to one call of its nodeset. Their prefixes keep them apart.
func TestAgainstClusterShell(t *testing.T) {
	if _, err := exec.LookPath("nodeset"); err != nil {
		testenv.Missing(t, "needs the package clustershell")
	}
	twin := func(flag string, sets ...string) string {
		cmd := exec.Command("nodeset", flag)
		cmd.Stdin = strings.NewReader(strings.Join(sets, "\n") + "\n")
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("nodeset: %v: %s", err, out)
		}
		return strings.TrimSpace(string(out))
	}
	for _, twoNumbers := range []bool{false, true} {
		r := rand.New(rand.NewPCG(1, 2))
		var sets, names []string
		for i := range 300 {
			set := draw(r, string([]rune{'a' + rune(i/26), 'a' + rune(i%26)}), twoNumbers)
			some, err := Parse(set, itself)
			if err != nil {
				t.Fatal(err)
			}
			if again, _ := Parse(Fold(some), itself); !slices.Equal(again, some) {
				t.Errorf("%s is folded as %s", set, Fold(some))
			}
			sets, names = append(sets, set), append(names, some...)
			if twoNumbers && i == 30 {
				break // the twin is slow at these
			}
		}
		slices.Sort(names)
		for _, given := range [][]string{sets, {Fold(names)}} {
			if want := slices.Sorted(strings.FieldsSeq(twin("-e", given...))); !slices.Equal(names, want) {
				t.Errorf("the names are\n%s\nand the twin's\n%s", Fold(names), Fold(want))
			}
		}
		// Names with two numbers can be folded in several right ways.
		if !twoNumbers {
			if got, want := Fold(names), twin("-f", sets...); got != want {
				t.Errorf("folded as\n%s\nand by the twin as\n%s", got, want)
			}
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("r[1-2]n[01-10/3]!r1n04")
	f.Fuzz(func(t *testing.T, expr string) {
		if names, _ := Parse(expr, itself); len(names) > Most {
			t.Errorf("%d names", len(names))
		}
	})
}
