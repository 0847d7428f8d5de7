package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/replaced"
)

// withAdvice adds to the error of a command line what replaces a word of crmsh in it. Only a
// line that has failed is looked at, so a resource may still be called "force" or "xml".
func withAdvice(root *cobra.Command, args []string, err error) error {
	code, message := exit.Outcome(err)
	if !slices.Contains([]exit.Code{exit.Usage, exit.NoSuchObject, exit.NoInput}, code) {
		return err
	}
	cmd, words := root, []string{}
	for _, arg := range args { // not by Find, which takes the word behind an unknown flag for its value
		if sub, _, _ := cmd.Find([]string{arg}); sub != nil && sub != cmd {
			cmd, words = sub, nil
		} else if word, _, _ := strings.Cut(arg, "="); !strings.HasPrefix(word, "-") || strings.Contains(message, "flag") {
			words = append(words, word)
		}
	}
	for _, word := range words {
		advice := replaced.By(cmd.CommandPath(), word)
		if advice != "" && !strings.Contains(message, advice) { // a flag behind it was refused first
			return exit.Errorf(code, "%s has no command %q (%s)", cmd.CommandPath(), word, advice)
		}
		advice = replaced.Argument(cmd.CommandPath(), word)
		if advice != "" && (code == exit.Usage || word == "force" || strings.Contains(message, word)) {
			message, _, _ = strings.Cut(message, " (see: ")
			return exit.Errorf(code, "%s (%s)", message, advice)
		}
	}
	return err
}
