package console

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/nearest"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// PrintError writes the one line that says what went wrong.
func (a *App) PrintError(message string) {
	label := "error:"
	if a.ErrColor {
		label = "\x1b[1;31merror:\x1b[0m"
	}
	fmt.Fprintln(Prose(a.Err), label, plain.Text(message))
}

// Failure is an error with -o json: one line on standard error. Standard output
// holds results only.
type Failure struct {
	Error       string             `json:"error"`
	ExitCode    exit.Code          `json:"exit-code"`
	Diagnostics config.Diagnostics `json:"diagnostics,omitempty"`
}

// Remark is what a command says beside its result, with -o json: also one line on
// standard error.
type Remark struct {
	Note        string             `json:"note,omitempty"`
	Diagnostics config.Diagnostics `json:"diagnostics,omitempty"`
}

// Fail prints what went wrong with a command line, and returns its exit code.
func (a *App) Fail(ctx context.Context, args []string, err error) exit.Code {
	code, message := exit.Outcome(err)
	found := exit.DiagnosticsOf(err)
	if code == exit.NoSuchObject {
		message += a.meant(ctx, args, message)
	}
	switch {
	case a.Output != JSON && (code != exit.Usage || !wantsJSON(args)):
		if errs := found.Errors(); len(errs) > 0 { // the warnings come when these are mended
			found = errs
		}
		if len(found) > 0 {
			fmt.Fprintln(Prose(a.Err), strings.TrimRight(found.Render(a.ErrColor), "\n")+"\n")
		}
		if message != "" {
			a.PrintError(message)
		}
	case message != "" || len(found) > 0:
		_ = writeJSON(a.Err, Failure{Error: message, ExitCode: code, Diagnostics: found}, oneLine) // there is nobody else to tell
	}
	return code
}

// wantsJSON finds -o json in a line whose flags could not be read to their end.
func wantsJSON(args []string) bool {
	return slices.ContainsFunc(args, func(s string) bool { return s == "-ojson" || s == "-o=json" || s == "--output=json" }) ||
		strings.Contains(" "+strings.Join(args, " ")+" ", " -o json ") || strings.Contains(" "+strings.Join(args, " ")+" ", " --output json ")
}

// Note tells the person something beside the result.
func (a *App) Note(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if a.Output == JSON {
		_ = writeJSON(a.Err, Remark{Note: strings.TrimSpace(plain.Text(text))}, oneLine) // a lost remark is no failure
		return
	}
	fmt.Fprintln(Prose(a.Err), text)
}

// PrintFindings writes diagnostics to the error stream.
func (a *App) PrintFindings(found config.Diagnostics) {
	switch {
	case len(found) == 0:
	case a.Output == JSON:
		_ = writeJSON(a.Err, Remark{Diagnostics: found}, oneLine)
	default:
		fmt.Fprintln(Prose(a.Err), strings.TrimRight(found.Render(a.ErrColor), "\n")+"\n")
	}
}

// meant adds to an error about an object that does not exist the one that was
// likely meant. Which word was mistyped, the error repeats.
func (a *App) meant(ctx context.Context, args []string, message string) string {
	if strings.Contains(strings.ToLower(message), "did you mean") || a.client == nil {
		return ""
	}
	limited, cancel := context.WithTimeout(ctx, CompletionLimit)
	defer cancel()
	n, err := a.API().Names(limited)
	if err != nil {
		return ""
	}
	known := slices.Concat(n.Resources, n.Fences, n.Constraints, n.Templates, n.Tags, n.Nodes, n.Alerts)
	for _, kind := range []struct {
		word  string
		names []string
	}{{"no node", n.Nodes}, {"no alert", n.Alerts}, {"has no server", nil}, {"no resource ", slices.Concat(n.Resources, n.Fences)}} {
		if strings.Contains(message, kind.word) && !strings.Contains(message, "resource or node") {
			known = kind.names
		}
	}
	said := strings.FieldsFunc(message, func(r rune) bool { return strings.ContainsRune(` ,:;"'`, r) })
	for _, arg := range args {
		word, _, _ := strings.Cut(arg, ".")
		if len(word) < 3 || slices.Contains(known, word) || !slices.Contains(said, word) {
			continue // of a name with two letters, every other one is a neighbour
		}
		if near := nearest.Name(word, known); near != "" {
			return ": did you mean " + near + "?"
		}
	}
	return ""
}
