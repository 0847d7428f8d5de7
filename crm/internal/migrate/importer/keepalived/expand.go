package keepalived

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/paste"
	"github.com/holdfast-ha/holdfast/policy"
)

// Limits of what includes, parameters and repetitions make of the input, over all nodes.
const (
	maxLines = 1_000_000
	maxBytes = 32 << 20
	maxDepth = 32
)

// line is a line after expansion, with the place where it was written.
type line struct {
	pos  policy.Pos
	text string
}

// budget is what has been spent of the limits.
type budget struct{ lines, bytes int }

// expander applies the "advanced configuration" of keepalived.conf(5) for one node.
type expander struct {
	id      string // the node's, for lines with @ID
	include Include
	spent   *budget
	values  map[string]string // of parameters

	open    []string // the files being read
	lines   []line
	ids     []string // all that were mentioned
	remarks []model.Remark
	missing error // of the first include that found nothing
}

var (
	condition  = model.Pattern(`^@(\^?)([\w.-]+)\s*`)
	definition = model.Pattern(`^\$([A-Za-z_]\w*)=`)
	reference  = model.Pattern(`\$\{(\w+)\}|\$(\w+)(\s|$)`)
	repetition = model.Pattern(`^~(SEQx?|LST)\s*\(([^)]*)\)\s*`)
	inclusion  = model.Pattern(`^include[rmwba]?\s+"?([^\s"#!]+)`)
	tuple      = model.Pattern(`\{([^}]*)\}`)
	lineEnd    = model.Pattern(`\r*\n|\r`)
)

func (e *expander) file(f File) error {
	e.open = append(e.open, filepath.Clean(f.Name))
	defer func() { e.open = e.open[:len(e.open)-1] }()
	text, spaces := paste.Spaces(f.Name, lineEnd().ReplaceAllString(strings.TrimRight(string(f.Text), "\x1a\x00"), "\n"))
	text, punctuation := paste.Punctuation(f.Name, text)
	e.remarks = append(append(e.remarks, spaces...), punctuation...)
	texts := strings.Split(text, "\n")
	for i := 0; i < len(texts); i++ {
		l := line{policy.Pos{File: f.Name, Line: i + 1}, cleanLine(texts[i])}
		if definition().MatchString(condition().ReplaceAllString(l.text, "")) {
			parts := []string{l.text}
			for ; strings.HasSuffix(parts[len(parts)-1], `\`) && i+1 < len(texts); i++ {
				parts = append(parts, cleanLine(texts[i+1]))
			}
			l.text = strings.ReplaceAll(strings.Join(parts, "\n"), "\\\n", "\n")
		}
		if err := e.line(l, 0); err != nil {
			return err
		}
	}
	return nil
}

func cleanLine(text string) string { return strings.TrimSpace(strings.TrimPrefix(text, "\ufeff")) }

func (e *expander) line(l line, depth int) error {
	e.spent.lines++
	if e.spent.bytes += len(l.text); e.spent.lines > maxLines || e.spent.bytes > maxBytes || depth > maxDepth {
		return tooMuch(l.pos)
	}
	if m := condition().FindStringSubmatch(l.text); m != nil {
		if !slices.Contains(e.ids, m[2]) && len(e.ids) <= maxNodes {
			e.ids = append(e.ids, m[2])
		}
		if (m[2] == e.id) == (m[1] == "^") {
			return nil
		}
		return e.line(line{l.pos, l.text[len(m[0]):]}, depth+1)
	}
	if m := definition().FindStringSubmatch(l.text); m != nil {
		e.define(m[1], line{l.pos, l.text[len(m[0]):]})
		return nil
	}
	if m := repetition().FindStringSubmatch(l.text); m != nil {
		return e.repeat(m[1], e.substitute(line{l.pos, m[2]}), line{l.pos, l.text[len(m[0]):]}, depth)
	}
	if m := inclusion().FindStringSubmatch(l.text); m != nil {
		return e.includeFiles(l.pos, m[1])
	}
	return e.plainLine(l, depth)
}

func tooMuch(pos policy.Pos) error {
	return errorAt(pos, "the file is too large after expanding parameters, repetitions and includes: the limits are %d lines, %d MiB and %d levels", maxLines, maxBytes>>20, maxDepth)
}

// define keeps a parameter's value. Its comments stay at the place of the definition, unless they
// may be the end of a password.
func (e *expander) define(name string, value line) {
	lines := strings.Split(value.text, "\n")
	for i := range lines {
		code, comment := cutComment(lines[i])
		if lines[i] = code; comment != "" && !strings.Contains(strings.ToLower(name+code), "pass") {
			e.lines = append(e.lines, line{value.pos, comment})
		}
	}
	e.values[name] = strings.TrimSpace(strings.Join(lines, "\n"))
}

// plainLine substitutes parameters. What they stand for may be lines of any kind.
func (e *expander) plainLine(l line, depth int) error {
	code, comment := cutComment(l.text)
	text := e.substitute(line{l.pos, code})
	if len(text) > maxBytes {
		return tooMuch(l.pos)
	}
	if text == code {
		e.lines = append(e.lines, l)
		return nil
	}
	for part := range strings.SplitSeq(text+comment, "\n") {
		if err := e.line(line{l.pos, strings.TrimSpace(part)}, depth+1); err != nil {
			return err
		}
	}
	return nil
}

// substitute replaces the parameters that are defined, once.
func (e *expander) substitute(l line) string {
	e.values["_PWD"], e.values["_INSTANCE"] = configDir, e.id
	if filepath.IsAbs(l.pos.File) {
		e.values["_PWD"] = filepath.Dir(l.pos.File)
	}
	if e.id == "" {
		delete(e.values, "_INSTANCE")
	}
	grown := 0
	return reference().ReplaceAllStringFunc(l.text, func(ref string) string {
		m := reference().FindStringSubmatch(ref)
		value, defined := e.values[m[1]+m[2]]
		if !defined || grown > maxBytes {
			return ref
		}
		grown += len(value)
		return value + m[3]
	})
}

// repeat expands the rest of a line once for each value of a ~SEQ or ~LST.
func (e *expander) repeat(kind, arguments string, rest line, depth int) error {
	names, rows, ok := listOf(arguments)
	if kind != "LST" {
		names, rows, ok = sequenceOf(arguments, kind == "SEQx")
	}
	if !ok {
		return errorAt(rest.pos, "~%s takes a name and its values, as in ~SEQ(N, 1, 4) or ~LST(N, 3, 7), for at most %d lines", kind, maxLines)
	}
	for _, row := range rows {
		for i, name := range names {
			e.values[name] = row[i]
		}
		if err := e.line(rest, depth+1); err != nil {
			return err
		}
	}
	return nil
}

func commaList(text string) []string {
	items := strings.Split(text, ",")
	for i := range items {
		items[i] = strings.TrimSpace(items[i])
	}
	return items
}

func listOf(arguments string) (names []string, rows [][]string, ok bool) {
	for _, m := range tuple().FindAllStringSubmatch(arguments, -1) {
		rows = append(rows, commaList(m[1]))
	}
	if rows == nil {
		rows = slices.Collect(slices.Chunk(commaList(arguments), 1))
	}
	return rows[0], rows[1:], len(rows) > 1 && !slices.ContainsFunc(rows, func(row []string) bool { return len(row) != len(rows[0]) })
}

// sequenceOf reads NAME, [START, [STEP,]] END.
func sequenceOf(arguments string, hex bool) (names []string, rows [][]string, ok bool) {
	items := commaList(arguments)
	var numbers []int64
	for _, item := range items[1:] {
		n, err := strconv.ParseInt(item, 0, 32)
		if err != nil {
			return nil, nil, false
		}
		numbers = append(numbers, n)
	}
	sign := func(n int64) int64 { return n>>63 | 1 } // 1 for 0
	if len(numbers) == 1 {
		numbers = slices.Insert(numbers, 0, sign(numbers[0]))
	}
	if len(numbers) == 2 {
		numbers = slices.Insert(numbers, 1, sign(numbers[1]-numbers[0]))
	}
	if len(numbers) != 3 || numbers[1] == 0 || (numbers[2]-numbers[0])/numbers[1] > maxLines {
		return nil, nil, false
	}
	base := 10
	if hex {
		base = 16
	}
	for n, step, end := numbers[0], numbers[1], numbers[2]; (end-n)*sign(step) >= 0; n += step {
		rows = append(rows, []string{strconv.FormatInt(n, base)})
	}
	return items[:1], rows, true
}

// configDir is where keepalived's files are on a node.
const configDir = "/etc/keepalived"

func (e *expander) includeFiles(pos policy.Pos, pattern string) error {
	var files []File
	for _, one := range alternatives(pattern) {
		found, err := e.find(one)
		if err != nil {
			return errorAt(pos, "include %s: %v", pattern, err)
		}
		files = append(files, found...)
	}
	if len(files) == 0 {
		missing := model.Remark{Pos: pos, Text: fmt.Sprintf("include %s: no such file was found; if matching files exist on the keepalived node, copy them here too", pattern)}
		e.remarks, e.missing = append(e.remarks, missing), cmp.Or(e.missing, errorAt(pos, "%s", missing.Text))
	}
	for _, f := range files {
		if slices.Contains(e.open, filepath.Clean(f.Name)) {
			return errorAt(pos, "include %s: %s includes itself", pattern, f.Name)
		}
		if len(e.open) > maxDepth {
			return errorAt(pos, "include %s: includes are nested more than %d levels deep, which is the limit", pattern, maxDepth)
		}
		if err := e.file(f); err != nil {
			return err
		}
	}
	return nil
}

// find looks for the files of a pattern. In a copy of a node's configuration, /etc/keepalived
// means the folder of the copy, and not that of this machine.
func (e *expander) find(pattern string) ([]File, error) {
	if e.include == nil {
		return nil, nil
	}
	if !filepath.IsAbs(pattern) {
		return e.include(filepath.Join(filepath.Dir(e.open[len(e.open)-1]), pattern))
	}
	if inner, ok := strings.CutPrefix(pattern, configDir+"/"); ok {
		if found, err := e.include(filepath.Join(filepath.Dir(e.open[0]), inner)); err != nil || len(found) > 0 {
			return found, err
		}
	}
	return e.include(pattern)
}

var innerBraces = model.Pattern(`\{([^{}]*)\}`)

// alternatives expands braces, as in conf.d/{a,b}.conf, to at most about a thousand patterns.
func alternatives(pattern string) (done []string) {
	for todo := []string{pattern}; len(todo) > 0; todo = todo[1:] {
		at := innerBraces().FindStringSubmatchIndex(todo[0])
		if at == nil || len(todo)+len(done) > 1000 {
			if !slices.Contains(done, todo[0]) {
				done = append(done, todo[0])
			}
			continue
		}
		for choice := range strings.SplitSeq(todo[0][at[2]:at[3]], ",") {
			todo = append(todo, todo[0][:at[0]]+choice+todo[0][at[1]:])
		}
	}
	return done
}
