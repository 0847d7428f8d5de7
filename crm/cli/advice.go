package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/replaced"
)

// withAdvice adds to the error of a command line what replaces a word of crmsh in it. Only a
// line that has failed is looked at, so a resource may still be called "force" or "xml".
func withAdvice(root *cobra.Command, args []string, err error) error {
	code, message := outcome(err)
	if !slices.Contains([]ExitCode{ExitUsage, ExitNoSuchObject, ExitNoInput}, code) {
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
			return exitf(code, "%s has no command %q (%s)", cmd.CommandPath(), word, advice)
		}
		advice = replaced.Argument(cmd.CommandPath(), word)
		if advice != "" && (code == ExitUsage || word == "force" || strings.Contains(message, word)) {
			message, _, _ = strings.Cut(message, " (see: ")
			return exitf(code, "%s (%s)", message, advice)
		}
	}
	return err
}
