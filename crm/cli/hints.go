package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/replaced"
	"github.com/holdfast-ha/holdfast/internal/nearest"
)

// withHint adds to the error of a command line what the user most likely meant.
func withHint(a *console.App, root *cobra.Command, args []string, err error) error {
	code, message := exit.Outcome(err)
	if message == "" { // the code says all, and may be that of a lock's command
		return err
	}
	if code == exit.NoSuchObject && a.UsesDaemon() {
		near := nearestArgument(root, args)
		if hint := ": did you mean " + near + "?"; near != "" && !strings.HasSuffix(message, hint) { // never say it twice
			return exit.Errorf(code, "%w%s", err, hint)
		}
	}
	if code == exit.Usage || code == exit.NoSuchObject || code == exit.NoInput {
		return withReplacement(root, args, err)
	}
	return err
}

// nearestArgument finds a word that completion would not have offered, and returns the offer nearest to it.
func nearestArgument(root *cobra.Command, args []string) (near string) {
	cmd, words, err := root.Find(args)
	if err != nil {
		return ""
	}
	try := func(complete console.Completer, before []string, word string) {
		word, _, _ = strings.Cut(word, ".")                 // of NAME.PATH
		if near != "" || complete == nil || len(word) < 3 { // every short name is near to every other
			return
		}
		offers, _ := complete(cmd, before, "")
		for i, offer := range offers {
			name, _, _ := strings.Cut(offer, "\t")
			offers[i], _, _ = strings.Cut(name, ".")
		}
		if !slices.Contains(offers, word) && !slices.Contains(before, word) {
			near = nearest.Name(word, offers)
		}
	}
	if cmd.DisableFlagParsing {
		words, _, _ = console.TakeGlobalFlags(cmd, words)
	} else {
		words = cmd.Flags().Args()
	}
	for i, word := range words {
		try(cmd.ValidArgsFunction, words[:i:i], word)
	}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		complete, _ := cmd.GetFlagCompletionFunc(f.Name)
		try(complete, nil, strings.Trim(f.Value.String(), "[]"))
	})
	return near
}

// withReplacement says what replaces a word of crmsh. Only a line that has failed is looked at, so
// a resource may still be called "force" or "xml".
func withReplacement(root *cobra.Command, args []string, err error) error {
	code, message := exit.Outcome(err)
	misuse, ok := errors.AsType[*exit.Misuse](err)
	if !ok {
		misuse = &exit.Misuse{Text: message}
	}
	cmd, words := root, []string{}
	for _, arg := range args { // not by Find, which takes the word behind an unknown flag for its value
		if sub, _, _ := cmd.Find([]string{arg}); sub != nil && sub != cmd {
			cmd, words = sub, nil
		} else if word, _, _ := strings.Cut(arg, "="); !strings.HasPrefix(word, "-") || misuse.Flag {
			words = append(words, word)
		}
	}
	for _, word := range words {
		if advice := replaced.By(cmd.CommandPath(), word); advice != "" {
			return exit.Errorf(code, "%s has no command %q (%s)", cmd.CommandPath(), word, advice)
		}
		if advice := replaced.Argument(cmd.CommandPath(), word); advice != "" {
			return exit.Errorf(code, "%s (%s)", misuse.Text, advice)
		}
	}
	return err
}
