package configure

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// Fmt is "crm fmt".
func Fmt(app *console.App) *cobra.Command {
	var check, diff bool
	cmd := &cobra.Command{
		Use:   "fmt FILE…",
		Short: "Rewrite configuration files in canonical format",
		Long: `Rewrite configuration files in canonical format and list those that changed.
"-" reads standard input and writes standard output.

Exit codes: 0; with --check, 3 if a file is not in canonical format.`,
		Example: "  crm fmt web.hcl\n  crm fmt --check --diff cluster/*.hcl",
		Args:    console.Takes(1, -1, "files"),
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 1 && args[0] == "-" {
				text, err := app.ReadInput("-")
				if err != nil {
					return err
				}
				return app.PrintAsIs("%s", config.Format(text))
			}
			return formatFiles(app, args, check, diff)
		},
	}
	cmd.Flags().BoolVar(&check, "check", false, "only check the format; do not rewrite files")
	cmd.Flags().BoolVar(&diff, "diff", false, "show the lines that differ")
	return cmd
}

func formatFiles(a *console.App, files []string, check, diff bool) error {
	odd := []string{}
	for _, path := range files {
		text, err := console.ReadFile(path)
		if err != nil {
			return err
		}
		canonical := config.Format(text)
		if bytes.Equal(text, canonical) {
			continue
		}
		odd = append(odd, path)
		if diff && a.Output == console.Text {
			if err := a.PrintAsIs("%s", lineDiff(path, string(text), string(canonical))); err != nil {
				return err
			}
		}
		if check {
			continue
		}
		info, err := os.Stat(path)
		if err != nil {
			return console.FileError(err)
		}
		if err := durable.WriteFile(path, canonical, info.Mode().Perm()); err != nil {
			return exit.Errorf(exit.CannotCreate, "%w", err)
		}
	}
	if err := a.Show(odd, func() string { return listText(odd, diff) }); err != nil {
		return err
	}
	if check && len(odd) > 0 {
		return &exit.Error{Code: exit.Unformatted, Err: errors.New(plain.Count(len(odd), "file") + " not in canonical form: 'crm fmt' rewrites them")}
	}
	return nil
}

func listText(names []string, shown bool) string {
	if shown || len(names) == 0 {
		return ""
	}
	return strings.Join(names, "\n") + "\n"
}

// lineDiff shows the lines of a file that differ, between those that are equal
// at both ends.
func lineDiff(name, old, new string) string {
	a, b := strings.Split(old, "\n"), strings.Split(new, "\n")
	from := 0
	for from < len(a) && from < len(b) && a[from] == b[from] {
		from++
	}
	to := 0
	for to < len(a)-from && to < len(b)-from && a[len(a)-1-to] == b[len(b)-1-to] {
		to++
	}
	var out strings.Builder
	fmt.Fprintf(&out, "%s:%d\n", name, from+1)
	for _, line := range a[from : len(a)-to] {
		out.WriteString("- " + line + "\n")
	}
	for _, line := range b[from : len(b)-to] {
		out.WriteString("+ " + line + "\n")
	}
	return out.String()
}
