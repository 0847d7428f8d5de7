package nodelog

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Limits of an excerpt and of a tail. The oldest lines go first.
const (
	maxLines     = 20000
	maxBytes     = 4 << 20
	tailBytes    = 256 << 10
	journalLimit = 10 * time.Second
)

// Period is a span of time. An end that is zero is open.
type Period struct{ Since, Until time.Time }

// Has reports whether a time lies in the period.
func (p Period) Has(at time.Time) bool {
	return !at.Before(p.Since) && (p.Until.IsZero() || !at.After(p.Until))
}

// Line is one record of a log.
type Line struct {
	At   time.Time `json:"at"`
	Text string    `json:"text"`
}

// Excerpt is the log of a period, oldest first.
type Excerpt struct {
	Lines []Line `json:"lines,omitempty"`
	Note  string `json:"note,omitempty"` // why lines may be missing
}

// Tail keeps the last lines that were written to it. The zero value is empty.
type Tail struct {
	mu    sync.Mutex
	lines []Line
	size  int
	cut   time.Time // of the newest line that was dropped
}

// ownPrefix is the time, or the journal's priority, with which the daemon begins a record.
var ownPrefix = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(\d{4}-\d\d-\d\dT\S+ |<\d>)`) })

// Write takes one record.
func (t *Tail) Write(record []byte) (int, error) {
	text := ownPrefix().ReplaceAllString(strings.TrimSpace(string(record)), "")
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lines, t.size = append(t.lines, Line{time.Now().UTC(), text}), t.size+len(text)
	for t.size > tailBytes {
		t.cut, t.size, t.lines = t.lines[0].At, t.size-len(t.lines[0].Text), t.lines[1:]
	}
	return len(record), nil
}

func (t *Tail) excerpt(p Period) Excerpt {
	t.mu.Lock()
	defer t.mu.Unlock()
	e := Excerpt{Lines: slices.DeleteFunc(slices.Clone(t.lines), func(l Line) bool { return !p.Has(l.At) })}
	if t.cut.After(p.Since) {
		e.Note = "the daemon keeps only its most recent log lines in memory"
	}
	return e
}

// Read returns the log of a unit. tail is nil in a process that is not the daemon.
func Read(ctx context.Context, unit string, tail *Tail, p Period) Excerpt {
	if tail != nil && os.Getenv("JOURNAL_STREAM") == "" {
		return tail.excerpt(p)
	}
	e, err := journal(ctx, unit, p)
	if len(e.Lines) == 0 && tail != nil {
		e = tail.excerpt(p)
	}
	if err != nil {
		e.Note = "the journal could not be read: " + err.Error()
	}
	return e
}

func journal(ctx context.Context, unit string, p Period) (Excerpt, error) {
	ctx, cancel := context.WithTimeout(ctx, journalLimit)
	defer cancel()
	// Newest first: with --since, journalctl counts --lines from the start of the period otherwise.
	args := []string{"--unit", unit, "--quiet", "--no-pager", "--no-hostname", "--output", "short-unix", "--reverse", "--lines", strconv.Itoa(maxLines)}
	if !p.Since.IsZero() {
		args = append(args, "--since", fmt.Sprint("@", p.Since.Unix()))
	}
	if !p.Until.IsZero() {
		args = append(args, "--until", fmt.Sprint("@", p.Until.Unix()+1))
	}
	out, err := exec.CommandContext(ctx, "journalctl", args...).Output()
	return parseJournal(string(out)), err
}

// parseJournal reads journalctl's format short-unix, newest first. A line without a time
// continues the one above it.
func parseJournal(text string) Excerpt {
	var e Excerpt
	size := 0
	for line := range strings.Lines(text) {
		if size += len(line); size > maxBytes {
			break
		}
		stamp, rest, _ := strings.Cut(strings.TrimRight(line, "\n"), " ")
		if micros, err := strconv.ParseInt(strings.Replace(stamp, ".", "", 1), 10, 64); err == nil {
			e.Lines = append(e.Lines, Line{time.UnixMicro(micros).UTC(), rest})
		} else if last := len(e.Lines) - 1; last >= 0 && stamp == "" {
			e.Lines[last].Text += " " + strings.TrimSpace(rest)
		}
	}
	if size > maxBytes || len(e.Lines) >= maxLines {
		e.Note = fmt.Sprintf("only the newest %d lines are included: to see older lines, choose a shorter period", len(e.Lines))
	}
	slices.Reverse(e.Lines)
	return e
}
