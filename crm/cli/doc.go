// Package cli is the program crm: [Main], the table of its commands, the shell on top of them, and the manual page.
//
// The commands are in the packages under crm/internal/cmd, by what people do with them. A new command is a file
// there and one row in tree.go.
//
//	arguments ──▶ tree ──▶ RunE ──▶ nil, or an error that [Main] turns into one line and an exit code
package cli
