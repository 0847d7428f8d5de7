package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// Severity tells errors, which refuse a configuration, from warnings.
type Severity string

// The severities.
const (
	Error   Severity = "error"
	Warning Severity = "warning"
)

// Point is a place in a document. Line and Column start at 1 and Column counts
// characters as a reader sees them; Byte is an offset from 0.
type Point struct {
	Line   int `json:"line"`
	Column int `json:"column"`
	Byte   int `json:"byte"`
}

// Diagnostic is one thing wrong with a configuration, and where. File, Start
// and End are always set, except in diagnostics about the configuration as a whole.
type Diagnostic struct {
	Severity Severity `json:"severity"`
	Title    string   `json:"title"`             // "Unknown resource"
	Text     string   `json:"text"`              // a sentence: what is wrong, and what to do
	File     string   `json:"file,omitempty"`    //
	Start    Point    `json:"start,omitzero"`    //
	End      Point    `json:"end,omitzero"`      // just behind the last character
	Context  string   `json:"context,omitempty"` // the block around it: `resource "vip" "web_ip"`
	Source   string   `json:"source,omitempty"`  // the line of Start

	Code     finding.Code  `json:"code,omitempty"`     // stable, unlike Title and Text: see 'crm explain CODE'
	Level    finding.Level `json:"level,omitempty"`    // finer than Severity
	Resource string        `json:"resource,omitempty"` // what it is about
	Node     string        `json:"node,omitempty"`     //
	Object   string        `json:"object,omitempty"`   // another thing that it is about: a parameter, an option, a document
}

// Diagnose makes a diagnostic of a finding, under a title. [Locate] adds the source line.
// If the finding needs -F, the text says so.
func Diagnose(title string, f finding.Finding) Diagnostic {
	d := Diagnostic{
		Severity: Warning, Title: title, Text: f.Text, File: f.At.File, Start: Point{Line: f.At.Line},
		Code: f.Code, Level: f.Level, Resource: f.Resource, Node: f.Node, Object: f.Object,
	}
	if f.Level.Refuses() {
		d.Severity = Error
	}
	if f.Level == finding.NeedsForce {
		d.Text += " (-F overrides this)"
	}
	return d
}

// Finding is the diagnostic without its title and source line.
func (d Diagnostic) Finding() finding.Finding {
	level := finding.Warn
	if d.Severity == Error {
		level = finding.Refuse
	} else if code, grave := formerGrave[d.Title]; grave && d.Code == "" {
		d.Code, level = code, finding.Ask
	}
	return finding.Finding{Code: d.Code, Level: cmp.Or(d.Level, level), Resource: d.Resource, Node: d.Node, Object: d.Object, At: d.Pos(), Text: d.Text}
}

// Pos is the position as policy names it.
func (d Diagnostic) Pos() policy.Pos { return policy.Pos{File: d.File, Line: d.Start.Line} }

// Diagnostics is everything found in one reading, by document and position.
type Diagnostics []Diagnostic

// HasErrors says whether any of them refuses the configuration.
func (ds Diagnostics) HasErrors() bool {
	return slices.ContainsFunc(ds, func(d Diagnostic) bool { return d.Severity == Error })
}

// Errors are the errors among them.
func (ds Diagnostics) Errors() Diagnostics { return ds.only(Error) }

// Warnings are the warnings among them.
func (ds Diagnostics) Warnings() Diagnostics { return ds.only(Warning) }

// Grave are those warnings on which a person should be asked.
func (ds Diagnostics) Grave() Diagnostics {
	return lists.Filter(ds, func(d Diagnostic) bool { return d.Finding().Level == finding.Ask })
}

// FencingOff is whether a configuration with these findings does without fencing.
func (ds Diagnostics) FencingOff() bool {
	return slices.ContainsFunc(ds, func(d Diagnostic) bool { return d.Finding().Code == lint.FencingDisabled })
}

func (ds Diagnostics) only(s Severity) Diagnostics {
	return lists.Filter(ds, func(d Diagnostic) bool { return d.Severity == s })
}

// Err is nil without errors, and otherwise an error of one line.
func (ds Diagnostics) Err() error {
	errs := ds.Errors()
	if len(errs) == 0 {
		return nil
	}
	first := errs[0]
	msg := fmt.Sprintf("%s: %s: %s", first.Pos(), first.Title, first.Text)
	if more := len(errs) - 1; more > 0 {
		msg += fmt.Sprintf(" (and %d more)", more)
	}
	return fmt.Errorf("the configuration has errors: %s", msg)
}

func (ds Diagnostics) sort() {
	slices.SortStableFunc(ds, func(a, b Diagnostic) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Start.Byte, b.Start.Byte))
	})
}

// Render writes the diagnostics for people, one paragraph each. With color the
// severity is coloured and the faulty characters are underlined, by ANSI codes.
func (ds Diagnostics) Render(color bool) string {
	return strings.Join(lists.Map(ds, func(d Diagnostic) string { return d.Render(color) }), "\n")
}

// String is Render without colour.
func (ds Diagnostics) String() string { return ds.Render(false) }

// Render writes one diagnostic:
//
//	Error: Unknown resource [unknown-name]
//	  on nginx.hcl line 5, in resource "vip" "web_ip":
//	   5:   with = [ngnix]
//	there is no resource named "ngnix". Did you mean "nginx"?
func (d Diagnostic) Render(color bool) string {
	var b strings.Builder
	word, paint := "Error", "\x1b[1;31m"
	if d.Severity == Warning {
		word, paint = "Warning", "\x1b[1;33m"
	}
	if color {
		word = paint + word + "\x1b[0m"
	}
	title := d.Title
	if d.Code != "" {
		title += " [" + string(d.Code) + "]"
	}
	fmt.Fprintf(&b, "%s: %s\n", word, plain.OneLine(title))
	if d.File != "" {
		fmt.Fprintf(&b, "  on %s line %d", plain.OneLine(d.File), d.Start.Line)
		if d.Context != "" {
			fmt.Fprintf(&b, ", in %s", plain.OneLine(d.Context))
		}
		b.WriteString(":\n")
		src := plain.Part(d.Source)
		if color {
			src = d.underlined()
		}
		fmt.Fprintf(&b, "%4d: %s\n", d.Start.Line, src)
	}
	b.WriteString(plain.Text(d.Text))
	b.WriteByte('\n')
	return b.String()
}

// underlined marks the faulty characters of the source line.
func (d Diagnostic) underlined() string {
	runes := []rune(d.Source)
	lineStart := d.Start.Byte - len(string(runes[:min(max(d.Start.Column-1, 0), len(runes))]))
	from, to := d.Start.Byte-lineStart, min(d.End.Byte-lineStart, len(d.Source))
	if from < 0 || from >= to {
		return plain.Part(d.Source)
	}
	return plain.Part(d.Source[:from]) + "\x1b[4m" + plain.Part(d.Source[from:to]) + "\x1b[0m" + plain.Part(d.Source[to:])
}

// String is Render without colour.
func (d Diagnostic) String() string { return d.Render(false) }
