// Package cli assembles the crm program: its entry point [Main], the command tree, the interactive shell and
// the manual page.
//
// The commands are implemented under crm/internal/cmd, grouped by task. To add a command, add a file there
// and a row in tree.go.
//
// A command reports failure by returning an error. [Main] prints the error on one line and chooses the exit
// code.
package cli
