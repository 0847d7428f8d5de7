package main

import (
	_ "embed"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

//go:embed tiers.txt
var tiersText string

// section is a tier, and an area within the tier.
type section struct{ tier, area string }

// defaultSection has the tests that tiers.txt does not list.
var defaultSection = section{tier: "test"}

// rule assigns the tests of a package that match a pattern. The empty pattern stands for all remaining tests.
type rule struct {
	section
	pkg, pattern string
}

func (r rule) names(pkg, test string) bool {
	matches, _ := path.Match(r.pattern, test) // a malformed pattern matches nothing, which a test reports
	return r.pkg == pkg && matches
}

// table is the content of tiers.txt.
type table []rule

func parseTable(text string) (rules table) {
	var current section
	for line := range strings.Lines(text) {
		switch words := strings.Fields(line); {
		case len(words) == 0 || line[0] == '#':
		case line[0] == '[':
			current.tier, current.area, _ = strings.Cut(strings.Trim(line, "[] \r\n"), " ")
		case len(words) == 1:
			rules = append(rules, rule{current, words[0], ""})
		default:
			for _, pattern := range words[1:] {
				rules = append(rules, rule{current, words[0], pattern})
			}
		}
	}
	return rules
}

// sectionOf returns the only section in which a test runs.
func (rules table) sectionOf(pkg, test string) section {
	found := defaultSection
	for _, r := range rules {
		if r.names(pkg, test) {
			return r.section
		} else if r.pkg == pkg && r.pattern == "" {
			found = r.section
		}
	}
	return found
}

// selection lists the tiers and areas to run. An empty list selects all.
type selection struct{ tiers, areas []string }

func (s selection) has(in section) bool {
	return (len(s.tiers) == 0 || slices.Contains(s.tiers, in.tier)) && (len(s.areas) == 0 || slices.Contains(s.areas, in.area))
}

// check refuses a mistyped tier or area, which would otherwise pass without running a test.
func (rules table) check(s selection) error {
	tiers, areas := []string{defaultSection.tier}, []string{}
	for _, r := range rules {
		tiers = append(tiers, r.tier)
		if r.area != "" && (selection{tiers: s.tiers}).has(r.section) {
			areas = append(areas, r.area)
		}
	}
	if err := checkNames("tier", s.tiers, tiers); err != nil {
		return err
	}
	return checkNames("area", s.areas, areas)
}

func checkNames(kind string, names, known []string) error {
	for _, name := range names {
		if !slices.Contains(known, name) {
			return fmt.Errorf("unknown %s %q; choose from: %s", kind, name, strings.Join(slices.Compact(known), ", "))
		}
	}
	return nil
}

// split divides the tests of a package, given by its path below root, into the selected tests and the others.
func (rules table) split(root, pkg string, s selection) (selected, others []string, err error) {
	files, err := os.ReadDir(filepath.Join(root, pkg))
	for _, file := range files {
		if !strings.HasSuffix(file.Name(), "_test.go") {
			continue
		}
		text, err := os.ReadFile(filepath.Join(root, pkg, file.Name()))
		if err != nil {
			return nil, nil, err
		}
		for _, match := range testFunction.FindAllSubmatch(text, -1) {
			switch name := string(match[1]); {
			case name == "TestMain":
			case s.has(rules.sectionOf(pkg, name)):
				selected = append(selected, name)
			default:
				others = append(others, name)
			}
		}
	}
	return selected, others, err
}

var testFunction = regexp.MustCompile(`\nfunc ((?:Test|Fuzz|Example)\w*)\(`)
