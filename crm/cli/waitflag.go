package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// foreignWords marks a command whose words belong to another program.
const foreignWords = "words of another program"

// joinWait makes one word of "-w 90s". The time is optional, so the flag alone
// does not take the next word, and a person who types it means it.
func joinWait(root *cobra.Command, args []string) []string {
	out := []string{} // for cobra nil means os.Args
	for len(args) > 0 && strings.HasPrefix(args[0], "-") && args[0] != "--" {
		args = takeWait(&out, args)
	}
	if cmd, _, err := root.Find(slices.Concat(out, args)); err == nil && (cmd.DisableFlagParsing || cmd.Annotations[foreignWords] != "") {
		return append(out, args...)
	}
	for len(args) > 0 && args[0] != "--" {
		args = takeWait(&out, args)
	}
	return append(out, args...)
}

// takeWait moves one word from args to out, and the time that belongs to it. A flag without a time
// does not lift an earlier limit, as in "-w 3s lb drain web app1 --wait".
func takeWait(out *[]string, args []string) []string {
	wait := args[0] == "-w" || args[0] == "--wait"
	if wait && len(args) > 1 && new(waitTime).Set(args[1]) == nil {
		*out = append(*out, args[0]+"="+args[1])
		return args[2:]
	}
	timed := func(word string) bool { return strings.HasPrefix(word, "-w=") || strings.HasPrefix(word, "--wait=") }
	if !wait || !slices.ContainsFunc(*out, timed) {
		*out = append(*out, args[0])
	}
	return args[1:]
}
