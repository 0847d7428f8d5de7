package console

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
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
	Code        finding.Code       `json:"code,omitempty"` // for 'crm explain'
	Findings    finding.List       `json:"findings,omitempty"`
}

// Remark is what a command says beside its result, with -o json: also one line on
// standard error.
type Remark struct {
	Note        string             `json:"note,omitempty"`
	Code        finding.Code       `json:"code,omitempty"`
	Diagnostics config.Diagnostics `json:"diagnostics,omitempty"`
}

// mostRefusals are printed beside an error. With -o json it has all.
const mostRefusals = 10

// Fail prints what went wrong with a command line, and returns its exit code.
func (a *App) Fail(args []string, err error) exit.Code {
	f := Failure{Diagnostics: exit.DiagnosticsOf(err)}
	f.ExitCode, f.Error = exit.Outcome(err)
	f.Code, f.Findings = exit.FindingsOf(err)
	switch errs := f.Diagnostics.Errors(); {
	case f.Error == "" && len(f.Diagnostics) == 0:
	case a.Output == JSON || f.ExitCode == exit.Usage && wantsJSON(args):
		_ = writeJSON(a.Err, f, oneLine) // there is nobody else to tell
	case len(errs) > 0: // each names its own code; the warnings come when these are mended
		a.PrintDiagnostics(errs)
		a.PrintError(f.Error)
	default:
		a.PrintDiagnostics(f.Diagnostics)
		a.PrintError(WithCode(f.Error, f.Code))
		others := slices.DeleteFunc(f.Findings.Refusals(), func(o finding.Finding) bool { return strings.Contains(f.Error, o.Text) })
		a.TellAs("also: ", others[:min(len(others), mostRefusals)]...)
	}
	return f.ExitCode
}

// WithCode appends the code by which a message can be looked up.
func WithCode(text string, code finding.Code) string {
	if code == "" {
		return text
	}
	return text + " [" + string(code) + "]"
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

// Tell writes findings to the error stream, each with its code, and only once for a command.
func (a *App) Tell(found ...finding.Finding) { a.TellAs("", found...) }

// TellAs is Tell with a label before each finding.
func (a *App) TellAs(label string, found ...finding.Finding) {
	for _, f := range found {
		if slices.Contains(a.Told, f.Text) {
			continue
		}
		if a.Told = append(a.Told, f.Text); a.Output == JSON {
			_ = writeJSON(a.Err, Remark{Note: plain.Text(label + f.Text), Code: f.Code}, oneLine)
		} else {
			a.Note("%s", WithCode(label+f.Text, f.Code))
		}
	}
}

// PrintDiagnostics writes diagnostics to the error stream.
func (a *App) PrintDiagnostics(found config.Diagnostics) {
	switch {
	case len(found) == 0:
	case a.Output == JSON:
		_ = writeJSON(a.Err, Remark{Diagnostics: found}, oneLine)
	default:
		fmt.Fprintln(Prose(a.Err), strings.TrimRight(found.Render(a.ErrColor), "\n")+"\n")
	}
}
