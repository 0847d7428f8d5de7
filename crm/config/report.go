package config

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// file is one parsed document.
type file struct {
	name string
	text []byte
	body *hclsyntax.Body

	lineStarts []int // made on first use
}

// startOf is the offset of a line, counted from 1, or the end of the text.
func (f *file) startOf(line int) int {
	if f.lineStarts == nil {
		f.lineStarts = []int{0}
		for l := range bytes.Lines(f.text) {
			f.lineStarts = append(f.lineStarts, f.lineStarts[len(f.lineStarts)-1]+len(l))
		}
	}
	return f.lineStarts[min(line, len(f.lineStarts))-1]
}

// report gathers diagnostics and knows the texts that they point into.
type report struct {
	files   map[string]*file
	found   Diagnostics
	partial bool // a document could not be read, so names may be missing for that reason

	moreErrors, moreWarnings int // beside those in found
}

func (r *report) errorf(rng hcl.Range, code finding.Code, title, format string, args ...any) {
	r.add(rng, title, finding.New(code, finding.Refuse, format, args...))
}

func (r *report) warnf(rng hcl.Range, code finding.Code, title, format string, args ...any) {
	r.add(rng, title, finding.New(code, finding.Warn, format, args...))
}

// errorOn is errorf for a code that names an object.
func (r *report) errorOn(object string, rng hcl.Range, code finding.Code, title, format string, args ...any) {
	r.add(rng, title, finding.Finding{Code: code, Level: finding.Refuse, Object: object, Text: fmt.Sprintf(format, args...)})
}

func (r *report) add(rng hcl.Range, title string, f finding.Finding) { r.keep(Diagnose(title, f), rng) }

// keep records a diagnostic at a place. Errors, questions and warnings are bounded apart, so that
// many warnings hide neither of the others.
func (r *report) keep(d Diagnostic, rng hcl.Range) {
	sev, text := d.Severity, d.Text
	d.File = rng.Filename
	d.Start = Point{Line: rng.Start.Line, Column: rng.Start.Column, Byte: rng.Start.Byte}
	d.End = Point{Line: rng.End.Line, Column: rng.End.Column, Byte: rng.End.Byte}
	f, line := r.files[rng.Filename], ""
	if f != nil {
		if line = lineAt(f.text, rng.Start.Byte); sev == Error {
			if line, d.Text = withoutSlip(line, text); d.Text != text {
				d.Object = "" // it may be what was covered
			}
		}
	}
	alike := 0
	for _, old := range r.found {
		if old.Code == d.Code && old.Text == d.Text && old.File == d.File && old.Start == d.Start {
			return // for_each reads one text many times
		}
		if old.Severity == sev && (old.Level == finding.Ask) == (d.Level == finding.Ask) {
			alike++
		}
	}
	if alike >= maxFindings {
		if sev == Error {
			r.moreErrors++
		} else {
			r.moreWarnings++
		}
		return
	}
	if f != nil {
		d.Context = contextAt(f.body, rng.Start.Byte)
		d.Source = withoutSecrets(line, d.Context)
	}
	r.found = append(r.found, d)
}

// unclosedText is the parser's summary of a missing closing quote.
const unclosedText = "Invalid multi-line string"

// addHCL takes over what the parser or the evaluator found.
func (r *report) addHCL(code finding.Code, diags hcl.Diagnostics) {
	for i, d := range diags {
		if i > 0 && diags[i-1].Summary == unclosedText { // the parser takes all further lines for that text
			return
		}
		rng := *cmp.Or(d.Subject, d.Context, &hcl.Range{})
		level := finding.Refuse
		if d.Severity == hcl.DiagWarning {
			level = finding.Warn
		}
		r.add(rng, d.Summary, finding.New(code, level, "%s", steady(strings.Replace(d.Detail, "..", ".", 1))))
	}
}

// steady replaces the evaluator's suggestion for an unknown function, which depends on the order of a map.
func steady(detail string) string {
	const prefix = "There is no function named \""
	rest, ok := strings.CutPrefix(detail, prefix)
	name, _, closed := strings.Cut(rest, "\"")
	if !ok || !closed {
		return detail
	}
	return prefix + name + "\"." + didYouMean(name, mapkeys.Sorted(functions()))
}

// finish sorts, and says how much was left out.
func (r *report) finish() Diagnostics {
	r.found.sort()
	if n := r.moreWarnings; n > 0 {
		r.found = append(r.found, Diagnose("More warnings", finding.New(syntax.MoreFindings, finding.Warn, "%d more were found and are not shown", n)))
	}
	if n := r.moreErrors; n > 0 {
		r.found = append(r.found, Diagnose("Too many problems", finding.New(syntax.MoreFindings, finding.Refuse, "%d more were found; fix these first", n)))
	}
	return r.found
}

// lineAt is the line around a byte, without its end. A very long line is cut.
func lineAt(text []byte, at int) string {
	at = min(max(at, 0), len(text))
	from := bytes.LastIndexByte(text[:at], '\n') + 1
	to := len(text)
	if n := bytes.IndexByte(text[at:], '\n'); n >= 0 {
		to = at + n
	}
	const most = 400
	return strings.ToValidUTF8(strings.TrimSuffix(string(text[from:min(to, from+most)]), "\r"), "\ufffd")
}

// details are blocks too small to name in a diagnostic: the block around them
// says more.
var details = map[string]bool{"op": true, "level": true, "recipient": true, "permission": true, "network": true, "check": true, "server": true}

// contextAt names the innermost block with a label around a place, or the
// outermost block when none has.
func contextAt(body *hclsyntax.Body, at int) string {
	context := ""
	for body != nil {
		i := sort.Search(len(body.Blocks), func(i int) bool { return at <= body.Blocks[i].CloseBraceRange.End.Byte })
		if i == len(body.Blocks) || at < body.Blocks[i].TypeRange.Start.Byte || at > body.Blocks[i].Body.EndRange.End.Byte {
			break
		}
		inner := body.Blocks[i]
		if context == "" || (len(inner.Labels) > 0 && !details[inner.Type]) {
			context = blockTitle(inner)
		}
		body = inner.Body
	}
	return context
}

// blockTitle is a block's type and labels as written.
func blockTitle(b *hclsyntax.Block) string {
	var s strings.Builder
	s.WriteString(b.Type)
	for _, l := range b.Labels {
		fmt.Fprintf(&s, " %q", l)
	}
	return s.String()
}

func posOf(rng hcl.Range) policy.Pos {
	return policy.Pos{File: rng.Filename, Line: rng.Start.Line}
}

// lineRange is the line of a position, from its first letter.
func (r *report) lineRange(p policy.Pos) hcl.Range {
	rng := hcl.Range{Filename: p.File, Start: hcl.Pos{Line: p.Line, Column: 1}, End: hcl.Pos{Line: p.Line, Column: 1}}
	if f := r.files[p.File]; f != nil && p.Line > 0 {
		rng.Start.Byte = f.startOf(p.Line)
		text := lineAt(f.text, rng.Start.Byte)
		blank := len(text) - len(strings.TrimLeft(text, " \t"))
		rng.Start.Byte += blank
		rng.Start.Column += blank
		rng.End = rng.Start
		rng.End.Byte += len(text) - blank
		rng.End.Column += len(text) - blank
	}
	return rng
}

// Problems turns what the policy engine says of a configuration into
// diagnostics with the source lines of the documents that it was decoded from.
func Problems(set Set, problems []policy.Problem) Diagnostics {
	var found Diagnostics
	for _, p := range problems {
		title, f := "Questionable configuration", finding.Finding{Code: syntax.Questionable, Level: finding.Warn, Object: p.Object, At: p.Pos, Text: p.Text}
		if p.Error {
			title, f.Code, f.Level = "Impossible configuration", syntax.Impossible, finding.Refuse
		} else if p.Grave {
			title, f.Level = "Endless wait", finding.Ask
		}
		if p.Grave {
			f.Code = syntax.OrderLoop
		}
		if p.Object != "" {
			f.Text = p.Object + ": " + f.Text
		}
		found = append(found, Diagnose(title, f))
	}
	return Locate(set, found)
}

// Locate completes diagnostics of which only the document and the line are known, with the
// place in that line and its text.
func Locate(set Set, found Diagnostics) Diagnostics {
	r := &report{files: map[string]*file{}}
	for _, doc := range set.Documents {
		if !slices.ContainsFunc(found, func(d Diagnostic) bool { return d.File == doc.Name }) {
			continue // parsing a large document takes long
		}
		f := &file{name: doc.Name, text: doc.Text}
		if _, why := checkLimits(doc.Text, doc.Name); why == "" {
			parsed, _ := hclsyntax.ParseConfig(doc.Text, doc.Name, hcl.InitialPos)
			f.body, _ = parsed.Body.(*hclsyntax.Body)
		}
		r.files[doc.Name] = f
	}
	for _, d := range found {
		r.keep(d, r.lineRange(d.Pos()))
	}
	return r.finish()
}
