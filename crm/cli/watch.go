package cli

import (
	"bytes"
	"encoding/json"
	"io"

	"github.com/spf13/cobra"
)

// newWatch is "crm watch".
func newWatch(app *App) *cobra.Command {
	return &cobra.Command{
		Use:   "watch [WORD…]",
		Short: "Show the state of the cluster again on each change",
		Long: `Show the state of the cluster again on each change, what is wrong first. On a terminal it
fills the screen; what has no room is counted in the last line. Keys: q or Ctrl-C ends;
arrows, space, b, g and G scroll as in less.

With -o json each state is one line. The words are those of 'crm status'.`,
		Example:           "  crm watch\n  crm -o json watch",
		ValidArgsFunction: completeStatus(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			v, err := newStatusView(args)
			if err != nil {
				return err
			}
			if len(v.names) > 0 || v.words["simple"] {
				return exitf(ExitUsage, "crm watch shows the whole cluster: its words are %v", wordList())
			}
			return watchStatus(cmd.Context(), app, v)
		},
	}
}

// printLine writes a value as one line of JSON.
func (a *App) printLine(value any) error {
	if err := printLine(a.Out, value); err != nil {
		return exitf(ExitCannotCreate, "printing the result: %w", err)
	}
	return nil
}

func printLine(w io.Writer, value any) error {
	var text, line bytes.Buffer
	if err := writeJSON(&text, value); err != nil {
		return err
	}
	if err := json.Compact(&line, text.Bytes()); err != nil {
		return err
	}
	_, err := w.Write(append(line.Bytes(), '\n'))
	return err
}
