package console

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/replaced"
	"github.com/holdfast-ha/holdfast/crm/shell"
)

// TakeGlobalFlags takes the global flags out of the words of a command whose flags nobody
// parses: cobra hands it those that stand before its name, too. What is no global flag is a
// word, such as the score "-inf:".
func TakeGlobalFlags(cmd *cobra.Command, args []string) (words []string, help bool, err error) {
	root := cmd.Root()
	for len(args) > 0 {
		if args[0] == "-h" || args[0] == "--help" {
			help, args = true, args[1:]
			continue
		}
		var joined []string
		rest := takeWait(&joined, args)
		n := GlobalFlag(root.PersistentFlags(), joined[0])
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

// GlobalFlag says of how many words the flag consists that begins with this one: 0 if it is
// none of the global flags.
func GlobalFlag(flags *pflag.FlagSet, word string) int {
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

// AddGlobalFlags gives a tree the flags that hold for all commands.
func (a *App) AddGlobalFlags(root *cobra.Command) {
	f := root.PersistentFlags()
	f.VarP(&a.Output, "output", "o", "print results as text or json")
	f.BoolVarP(&a.Yes, "yes", "y", a.Yes, "answer every question with yes")
	f.BoolVarP(&a.Force, "force", "F", a.Force, "override all safety checks that can be overridden")
	f.VarP(&a.Wait, "wait", "w", "wait up to this long for a change to take effect, as in -w 90s")
	f.Lookup("wait").NoOptDefVal = "forever"
	f.BoolVar(&a.NoWait, "no-wait", a.NoWait, "return as soon as a change is accepted")
	f.BoolVar(&a.probe, "probe-first", a.probe, "with --no-wait: still probe the nodes before leaving maintenance")
	_ = f.MarkHidden("probe-first") // it exists; Pacemaker's commands pass it
	f.StringVar(&a.Socket, "socket", a.Socket, "the daemon's control socket (HOLDFAST_SOCKET)")
	f.StringVar(&a.remote.servers, "server", a.remote.servers, "nodes to connect to over the network: ADDRESS[,ADDRESS…] (HOLDFAST_SERVER)")
	f.StringVar(&a.remote.certificate, "certificate", a.remote.certificate, "connect over the network with this certificate from 'crm access issue' (HOLDFAST_CERTIFICATE)")
	noColor := f.Bool("no-color", false, "disable colored output")
	root.PersistentPreRun = func(*cobra.Command, []string) {
		a.useWaitPreference(root)
		a.preferSocket(root)
		if *noColor {
			a.Color, a.ErrColor = false, false
		}
	}
}

// ForeignWords marks a command whose words belong to another program.
const ForeignWords = "words of another program"

// JoinWait makes one word of "-w 90s". The time is optional, so pflag would not take
// the next word as its value.
func JoinWait(root *cobra.Command, args []string) []string {
	out := []string{} // for cobra nil means os.Args
	for len(args) > 0 && strings.HasPrefix(args[0], "-") && args[0] != "--" {
		args = takeWait(&out, args)
	}
	if cmd, _, err := root.Find(slices.Concat(out, args)); err == nil && (cmd.DisableFlagParsing || cmd.Annotations[ForeignWords] != "") {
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
	if wait && len(args) > 1 && new(WaitTime).Set(args[1]) == nil {
		*out = append(*out, args[0]+"="+args[1])
		return args[2:]
	}
	timed := func(word string) bool { return strings.HasPrefix(word, "-w=") || strings.HasPrefix(word, "--wait=") }
	if !wait || !slices.ContainsFunc(*out, timed) {
		*out = append(*out, args[0])
	}
	return args[1:]
}

// NoArguments refuses arguments: for a command with children they are names of
// commands that do not exist.
func NoArguments(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	if !cmd.HasAvailableSubCommands() {
		return exit.Errorf(exit.Usage, "%s takes no arguments, but got %q", cmd.CommandPath(), args[0])
	}
	hint := seeHelp(cmd)
	if other := replaced.By(cmd.CommandPath(), args[0]); other != "" {
		hint = other
	} else if near := shell.Nearest(cmd, args[0]); near != "" {
		hint = "did you mean " + near + "?"
	}
	return &exit.Misuse{Text: fmt.Sprintf("%s has no command %q", cmd.CommandPath(), args[0]), Hint: hint}
}

// Noun is a command that only holds others. The tree makes it a level of the shell.
func Noun(use, short string, commands ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{Use: use, Short: short, Args: NoArguments}
	cmd.AddCommand(commands...)
	return cmd
}

// Takes refuses a wrong number of arguments and says what is wanted. most < 0
// is without limit.
func Takes(least, most int, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) < least:
			return &exit.Misuse{Text: cmd.CommandPath() + " needs " + what, Hint: seeHelp(cmd)}
		case most >= 0 && len(args) > most:
			return &exit.Misuse{Text: fmt.Sprintf("%s takes %s; unexpected argument %q", cmd.CommandPath(), what, args[most]), Hint: seeHelp(cmd)}
		}
		return nil
	}
}

func seeHelp(cmd *cobra.Command) string { return "see: " + cmd.CommandPath() + " --help" }

// WrongFlag is the error for a flag that cannot be parsed.
func WrongFlag(cmd *cobra.Command, err error) error {
	return &exit.Misuse{Text: err.Error(), Hint: seeHelp(cmd), Flag: true}
}

// WrongWords is the error for arguments that do not fit the command's form.
func WrongWords(cmd *cobra.Command) error {
	return exit.Errorf(exit.Usage, "usage: %s %s", cmd.Parent().CommandPath(), cmd.Use)
}
