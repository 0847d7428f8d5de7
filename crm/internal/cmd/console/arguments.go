package console

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/replaced"
	"github.com/holdfast-ha/holdfast/crm/shell"
)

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
			return &exit.Misuse{Text: fmt.Sprintf("%s takes %s, and %q is too much", cmd.CommandPath(), what, args[most]), Hint: seeHelp(cmd)}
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
	return exit.Errorf(exit.Usage, "it is written: %s %s", cmd.Parent().CommandPath(), cmd.Use)
}
