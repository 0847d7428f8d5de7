// Package console is what all commands share: streams, global flags, output, questions, completion and the
// client for the daemon.
//
// A command is a function that builds a cobra.Command from the [App]. The same tree serves one-shot use, the
// shell, completion and the manual page. So no command reads os.Args, writes to os.Stdout or ends the process.
// It prints its result with [App.Show], remarks with [App.Note], and returns its error.
package console
