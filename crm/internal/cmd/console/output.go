package console

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/screen"
)

// Format is how results are printed.
type Format string

// The formats.
const (
	Text Format = "text"
	JSON Format = "json"
)

// String implements pflag.Value.
func (f *Format) String() string { return string(*f) }

// Type implements pflag.Value.
func (f *Format) Type() string { return "format" }

// Set implements pflag.Value.
func (f *Format) Set(text string) error {
	switch Format(text) {
	case Text, JSON:
		*f = Format(text)
		return nil
	}
	return fmt.Errorf("expected text or json, not %q", text)
}

// PrintJSON writes a value as indented JSON.
func (a *App) PrintJSON(value any) error { return printed(writeJSON(a.Out, value, indented)) }

// PrintPlan writes a plan as indented JSON. Its fields have names in snake_case; those that were
// released with hyphens are there as well, and deprecated.
func (a *App) PrintPlan(plan any) error { return printed(writeJSON(a.Out, plan, aliased)) }

// PrintLine writes a value as one line of JSON.
func (a *App) PrintLine(value any) error { return printed(writeJSON(a.Out, value, oneLine)) }

func printed(err error) error {
	if err != nil {
		return exit.Errorf(exit.CannotCreate, "printing the result: %w", err)
	}
	return nil
}

// Print writes text for people. On a terminal, lines end between words.
func (a *App) Print(format string, args ...any) error {
	return a.printTo(Prose(a.Out), format, args...)
}

// PrintAsIs writes text that programs read as well, such as a configuration.
func (a *App) PrintAsIs(format string, args ...any) error { return a.printTo(a.Out, format, args...) }

// Source is the text of a configuration as it is printed: exact for a file or a pipe, and with escapes in place of
// control characters for a terminal.
func (a *App) Source(text string) string {
	if a.Terminal {
		return plain.Escaped(text)
	}
	return text
}

func (a *App) printTo(out io.Writer, format string, args ...any) error {
	_, err := fmt.Fprintf(out, format, args...)
	if p, ok := out.(*screen.Prose); ok && err == nil {
		err = p.Flush()
	}
	return printed(err)
}

// Prose is where text for people goes.
func Prose(out io.Writer) io.Writer {
	if file, ok := out.(*os.File); ok && isTerminal(file) {
		return &screen.Prose{Out: file, Columns: func() int { return screen.Columns(file) }}
	}
	return out
}

// Show prints a value as JSON, or as the text that fn makes of it.
func (a *App) Show(value any, fn func() string) error {
	if a.Output == JSON {
		return a.PrintJSON(value)
	}
	return a.Print("%s", fn())
}

// ShowAsIs does the same for text that programs read as well.
func (a *App) ShowAsIs(value any, fn func() string) error {
	if a.Output == JSON {
		return a.PrintJSON(value)
	}
	return a.page(fn())
}

// page shows a long text through the user's pager, if there is one and a terminal.
func (a *App) page(text string) error {
	pager := a.preferred["pager"]
	if pager == "" || !a.Terminal || !a.Interactive {
		return a.PrintAsIs("%s", text)
	}
	run := exec.Command("/bin/sh", "-c", pager) // an interrupt is the pager's own business
	run.Stdin, run.Stdout, run.Stderr = strings.NewReader(text), a.Out, a.Err
	if err := run.Run(); err != nil {
		return fmt.Errorf("the pager %s failed: %w (select a different pager with 'crm options pager')", pager, err)
	}
	return nil
}

// ShowChange prints the answer to a change that is not followed. It passes an error on.
func (a *App) ShowChange(c *api.Change, err error) error {
	if err != nil {
		return err
	}
	return a.Show(c, func() string { return WithEnd(c.Text) })
}

// WithEnd is a text whose last line has an end.
func WithEnd(text string) string {
	if text == "" || strings.HasSuffix(text, "\n") {
		return text
	}
	return text + "\n"
}

// Ago is how long something has been, in one unit that matters: "12s", "3h".
func Ago(d time.Duration) string {
	d = max(d, 0)
	switch {
	case d < 2*time.Minute:
		return strconv.Itoa(int(d/time.Second)) + "s"
	case d < 2*time.Hour:
		return strconv.Itoa(int(d/time.Minute)) + "min"
	case d < 48*time.Hour:
		return strconv.Itoa(int(d/time.Hour)) + "h"
	}
	return strconv.Itoa(int(d/(24*time.Hour))) + "d"
}

// Stamp is a time as every page tells it: the nodes may be in several zones.
func Stamp(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 MST") }

// Seconds is a short duration for people: "40ms", "1.5s".
func Seconds(ms int64) string {
	if ms < 100 {
		return strconv.FormatInt(ms, 10) + "ms"
	}
	return strconv.FormatFloat(float64(ms)/1000, 'f', 1, 64) + "s"
}

// Table lays rows out in columns.
func Table(rows [][]string) string {
	var widths []int
	for _, row := range rows {
		for i, cell := range row {
			row[i] = plain.Part(cell)
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], screen.Width(row[i]))
		}
	}
	var b strings.Builder
	for _, row := range rows {
		var line strings.Builder
		for i, cell := range row {
			line.WriteString(cell + strings.Repeat(" ", widths[i]-screen.Width(cell)+2))
		}
		b.WriteString(strings.TrimRight(line.String(), " ") + "\n")
	}
	return b.String()
}
