package shell

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/crmtext"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/secretive"
)

// maxLine bounds one line of a batch, in bytes.
const maxLine = 1 << 20

// RunBatch carries out the lines of a file. It stops at the first line that
// fails, unless told to go on; then the last failure's exit code is returned.
// What is pending in a working copy at the end is committed only if no line
// failed.
func (s *Session) RunBatch(ctx context.Context, in io.Reader, goOn bool) (int, error) {
	s.Batch = true
	lines := bufio.NewScanner(in)
	lines.Buffer(make([]byte, 0, 64<<10), maxLine)
	b := &batch{session: s, goOn: goOn}
	number, pending := 0, ""
	for !s.done && !b.stopped() && lines.Scan() && ctx.Err() == nil {
		number++
		text, err := asTyped(lines.Text())
		if err != nil {
			b.code = s.usage("line %d %v", number, err)
			break
		}
		if cut, ok := continued(text); ok {
			pending += cut
			continue
		}
		text, pending = pending+text, ""
		if strings.HasPrefix(strings.TrimSpace(text), "#") {
			continue
		}
		b.add(ctx, batchLine{number, text})
	}
	b.flush(ctx)
	if err := lines.Err(); err != nil {
		return codeUsage, fmt.Errorf("line %d: %w", number+1, err)
	}
	if b.code != codeOK {
		s.Host.CloseDraft()
		return b.code, nil
	}
	if pending != "" {
		return s.usage("line %d ends with a continuation, but there is no next line", number), nil
	}
	return s.End(ctx), nil
}

// batch runs lines. Consecutive definitions in the configure level are collected
// first, because crmsh lets a line of a file name an object that a later line defines.
type batch struct {
	session *Session
	goOn    bool
	code    int // of the last line that failed

	lines      []batchLine
	statements []*crmtext.Statement // one for each of lines
}

type batchLine struct {
	number int
	text   string
}

func (b *batch) stopped() bool { return b.code != codeOK && !b.goOn }

func (b *batch) add(ctx context.Context, l batchLine) {
	words, _, err := crmtext.Split(l.text)
	if err == nil && len(words) == 0 {
		return
	}
	if s, err := crmtext.Parse(words); err == nil && slices.Equal(b.session.level, []string{draftLevel}) {
		b.lines, b.statements = append(b.lines, l), append(b.statements, s)
		return
	}
	b.flush(ctx)
	b.run(ctx, l)
}

// flush runs the collected definitions, each after those that it needs.
func (b *batch) flush(ctx context.Context) {
	for _, i := range crmtext.Order(b.statements) {
		b.run(ctx, b.lines[i])
	}
	b.lines, b.statements = nil, nil
}

func (b *batch) run(ctx context.Context, l batchLine) {
	if b.stopped() {
		return
	}
	if b.code = cmp.Or(b.session.Line(ctx, l.text), b.code); b.stopped() {
		fmt.Fprintf(b.session.Err, "stopped at line %d: %s\n", l.number, secretive.Remark(plain.OneLine(l.text)))
	}
}

// asTyped is a line without what editors and terminals add to it: the mark at the
// beginning of a file, and the colours of what crmsh had shown.
func asTyped(text string) (string, error) {
	if !utf8.ValidString(text) {
		return "", errors.New("is not valid UTF-8: convert the file to UTF-8")
	}
	return plain.Text(strings.TrimPrefix(text, "\ufeff")), nil
}

// continued says whether a line goes on in the next one, by a backslash at its
// end, and cuts that off.
func continued(text string) (string, bool) {
	cut, ok := strings.CutSuffix(strings.TrimRight(text, " \t\r"), `\`)
	if !ok || strings.HasSuffix(cut, `\`) {
		return text, false
	}
	return cut + " ", true
}
