// Package console provides what all crm commands share: I/O streams, global flags, output formatting,
// prompts, completion and the API client.
//
// A command is a function that builds a cobra.Command from the [App]. The same tree serves one-shot use, the
// shell, completion and the manual page. So no command reads os.Args, writes to os.Stdout or exits the
// process. It prints its result with [App.Show], prints notes with [App.Note], and returns its error.
package console
