package inspect

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/codes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/internal/nearest"
)

const (
	codePrefix = "code:" // marks a word as a code, whatever the resources are called
	allCodes   = "codes"
)

func codeNames() (names []string) {
	for _, x := range codes.All() {
		names = append(names, string(x.Code))
	}
	return names
}

// explainCode prints what a code means, or lists all codes.
func explainCode(a *console.App, word string) error {
	if word == "" || word == allCodes {
		all := codes.All()
		return a.Show(all, func() string {
			var rows [][]string
			for _, x := range all {
				rows = append(rows, []string{string(x.Code), x.Meaning})
			}
			return console.Table(rows)
		})
	}
	x, known := codes.Explain(finding.Code(word))
	if !known {
		if near := nearest.Name(word, codeNames()); near != "" {
			return exit.Errorf(exit.NoSuchObject, "there is no code %q: did you mean %s?", word, near)
		}
		return exit.Errorf(exit.NoSuchObject, "there is no code %q (see: crm explain codes)", word)
	}
	return a.Show(x, func() string { return fmt.Sprintf("%s\n  %s\nWhat to do\n  %s\n", x.Code, x.Meaning, x.Remedy) })
}

// codeInstead takes a word for a code, after the daemon has failed to explain a resource of that name.
func codeInstead(a *console.App, word string, failure error) error {
	word = strings.Trim(word, "[]") // as it stands in a message
	if _, known := codes.Explain(finding.Code(word)); known || word == allCodes {
		return explainCode(a, word)
	}
	if near := nearest.Name(word, codeNames()); near != "" && strings.Contains(word, "-") {
		a.Note("note: if you meant the code: crm explain %s", near)
	}
	return failure
}

// completeExplain offers resources and then nodes. Codes are many, so they are offered once a letter is typed.
func completeExplain(a *console.App) console.Completer {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		words, directive := a.CompleteResourceThenNode(cmd, args, prefix)
		if len(args) > 0 || prefix == "" && len(words) > 0 {
			return words, directive
		}
		offered, lead := []string{allCodes}, ""
		if strings.HasPrefix(prefix, codePrefix) {
			lead = codePrefix
		}
		for _, name := range codeNames() {
			offered = append(offered, lead+name)
		}
		return append(words, console.Matching(offered, nil, prefix)...), directive
	}
}
