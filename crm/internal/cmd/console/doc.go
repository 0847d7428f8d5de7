// Package console provides what all crm commands share: I/O streams, global flags, output formatting,
// prompts, completion and the API client.
//
// A command is a function that builds a cobra.Command from the [App]. The command line, the interactive
// shell, completion and the manual page all use the same commands. A command therefore must not read os.Args,
// write to os.Stdout or exit the process. It prints its result with [App.Show], prints notes with [App.Note],
// and returns its error.
package console
