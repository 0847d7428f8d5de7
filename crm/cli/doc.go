// Package cli assembles the crm program: its entry point [Main], the command tree, the interactive shell and
// the manual page.
//
// The commands are implemented under crm/internal/cmd, grouped by task. To add a command, add a file there
// and a row in tree.go.
//
//	arguments ──▶ tree ──▶ RunE ──▶ nil, or an error that [Main] turns into one line and an exit code
package cli
