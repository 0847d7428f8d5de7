package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// takeGlobalFlags takes the global flags out of the words of a command whose flags nobody
// parses: cobra hands it those that stand before its name, too. What is no global flag is a
// word, such as the score "-inf:".
func takeGlobalFlags(cmd *cobra.Command, args []string) (words []string, help bool, err error) {
	root := cmd.Root()
	for len(args) > 0 {
		if args[0] == "-h" || args[0] == "--help" {
			help, args = true, args[1:]
			continue
		}
		var joined []string
		rest := takeWait(&joined, args)
		n := globalFlag(root.PersistentFlags(), joined[0])
		switch {
		case n == 0:
			words = append(words, joined[0])
		case n == 2 && len(rest) > 0:
			joined, rest = append(joined, rest[0]), rest[1:]
			fallthrough
		default:
			if err := root.PersistentFlags().Parse(joined); err != nil {
				return nil, false, root.FlagErrorFunc()(cmd, err)
			}
		}
		args = rest
	}
	root.PersistentPreRun(cmd, nil) // it ran before these flags were known
	return words, help, nil
}

// globalFlag says of how many words the flag consists that begins with this one: 0 if it is
// none of the global flags.
func globalFlag(flags *pflag.FlagSet, word string) int {
	if name, long := strings.CutPrefix(word, "--"); long {
		name, _, whole := strings.Cut(name, "=")
		return wordsOf(flags.Lookup(name), whole)
	}
	letters, short := strings.CutPrefix(word, "-")
	if !short || letters == "" {
		return 0
	}
	for i := range len(letters) { // -yF
		f := flags.ShorthandLookup(letters[i : i+1])
		last := i+1 == len(letters)
		if f == nil || last || f.NoOptDefVal == "" || letters[i+1] == '=' {
			return wordsOf(f, !last)
		}
	}
	return 0
}

// wordsOf counts the words of a flag that has its value with it, or not.
func wordsOf(f *pflag.Flag, whole bool) int {
	switch {
	case f == nil:
		return 0
	case whole || f.NoOptDefVal != "":
		return 1
	}
	return 2
}
