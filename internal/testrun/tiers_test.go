package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

const sampleTable = `# a comment
[integration core]
hosts TestCrash Test*Cut
[e2e hosts]
hosts
[soak]
hosts TestLong
`

func TestANamedTestOverridesItsPackage(t *testing.T) {
	for test, want := range map[string]section{
		"hosts TestCrash": {"integration", "core"}, "hosts TestTwoCut": {"integration", "core"},
		"hosts TestCrashLoop": {"e2e", "hosts"}, "hosts TestLong": {"soak", ""}, "policy TestCrash": defaultSection,
	} {
		pkg, name, _ := strings.Cut(test, " ")
		if got := parseTable(sampleTable).sectionOf(pkg, name); got != want {
			t.Errorf("%s: %v, want %v", test, got, want)
		}
	}
}

func TestAMistypedSelectionIsRefused(t *testing.T) {
	for want, s := range map[string]selection{
		`unknown tier "e3e"; choose from: test, integration, e2e, soak`: {tiers: []string{"e3e"}},
		`unknown area "core"; choose from: hosts`:                       {[]string{"e2e"}, []string{"core"}},
	} {
		if err := parseTable(sampleTable).check(s); err == nil || err.Error() != want {
			t.Errorf("%v: %v, want %s", s, err, want)
		}
	}
}

// A renamed test would otherwise change its tier unnoticed.
func TestEveryRuleAssignsATest(t *testing.T) {
	rules := parseTable(tiersText)
	for _, r := range rules {
		if !slices.Contains([]string{"test", "integration", "e2e", "vm", "soak"}, r.tier) {
			t.Errorf("tiers.txt: the Makefile has no tier %q", r.tier)
		}
		tests, _, err := rules.split(testenv.Root(t), r.pkg, selection{[]string{r.tier}, []string{r.area}})
		if !slices.ContainsFunc(tests, func(test string) bool { return r.pattern == "" || r.names(r.pkg, test) }) {
			t.Errorf("tiers.txt: %s %s assigns no test (%v)", r.pkg, r.pattern, err)
		}
	}
}

func TestTheDevelopersSkipIsKept(t *testing.T) {
	got := withSkipped([]string{"-test.skip=TestA/b"}, []string{"TestC", "TestD"})
	if want := "-test.skip=^(TestC|TestD)$|TestA/b"; got[len(got)-1] != want {
		t.Errorf("the flags are %q, want %q last", got, want)
	}
}
