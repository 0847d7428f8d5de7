package history

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
)

func open(t *testing.T, dir string) *Store {
	t.Helper()
	s, err := Open(dir, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	return s
}

var begin = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// event is one at a place, so many minutes after the beginning.
func event(term, index uint64, minutes int) Event {
	return Event{Place: Place{term, index}, At: begin.Add(time.Duration(minutes) * time.Minute), What: fmt.Sprintf("%d.%d", term, index)}
}

func write(t *testing.T, s *Store) {
	t.Helper()
	if err := s.write(true); err != nil {
		t.Fatal(err)
	}
}

func told(t *testing.T, s *Store, q Query) string {
	t.Helper()
	events, err := s.Select(q)
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, e := range events {
		out = append(out, e.What)
	}
	return strings.Join(out, " ")
}

// TestReplayTellsNothingTwice: a daemon that starts again applies entries that it knows.
func TestReplayTellsNothingTwice(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	s.Note([]Event{event(1, 5, 0)})
	s.Note([]Event{event(1, 7, 1)})
	write(t, s)
	s.Note([]Event{event(1, 8, 2)}) // and the power fails
	s = open(t, dir)
	for i, index := range []uint64{5, 7, 8, 9} {
		s.Note([]Event{event(1, index, i)})
	}
	if got := told(t, s, Query{}); got != "1.5 1.7 1.8 1.9" {
		t.Error(got)
	}
}

// TestIndexUsedAgain: without its majority a cluster goes on from an older place.
func TestIndexUsedAgain(t *testing.T) {
	s := open(t, t.TempDir())
	s.Note([]Event{event(1, 9, 0)})
	s.Note([]Event{event(3, 8, 1)})
	if got := told(t, s, Query{}); got != "1.9 3.8" {
		t.Error(got)
	}
}

// TestGapIsFilled: a member that was off asks for what it missed, also if it starts again
// before it had an answer.
func TestGapIsFilled(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	s.Note([]Event{event(1, 5, 0)})
	s.Jumped(Place{2, 30})
	s.Note([]Event{event(2, 31, 9)})
	write(t, s)
	s = open(t, dir)
	gaps := s.Gaps()
	if len(gaps) != 1 || gaps[0] != (Gap{Place{1, 5}, Place{2, 30}}) {
		t.Fatal(gaps)
	}
	if err := s.Fill(gaps[0], []Event{event(1, 6, 1), event(2, 30, 2)}); err != nil {
		t.Fatal(err)
	}
	s = open(t, dir)
	if got := told(t, s, Query{}); got != "1.5 1.6 2.30 2.31" || len(s.Gaps()) > 0 {
		t.Error(got, s.Gaps())
	}
	if got := told(t, s, Query{After: Place{1, 5}, Until: Place{2, 30}}); got != "1.6 2.30" {
		t.Error(got)
	}
}

// TestOwnSnapshotIsNoGap: what a daemon starts with has been seen.
func TestOwnSnapshotIsNoGap(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	s.Note([]Event{event(1, 5, 0)})
	s.Reached(Place{1, 50})
	write(t, s)
	s = open(t, dir)
	s.Jumped(Place{1, 50})
	if gaps := s.Gaps(); len(gaps) > 0 {
		t.Error(gaps)
	}
}

// TestTornLines: a crash may leave half a line, or a block of zeros.
func TestTornLines(t *testing.T) {
	for _, rest := range []string{`{"term":1,"ind`, "\x00\x00\x00\x00", "\x00\x00\n", "{}\nnonsense\n"} {
		dir := t.TempDir()
		s := open(t, dir)
		s.Note([]Event{event(1, 5, 0)})
		write(t, s)
		files, _ := filepath.Glob(filepath.Join(dir, "*"+suffix))
		f, err := os.OpenFile(files[0], os.O_APPEND|os.O_WRONLY, 0)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.WriteString(rest); err != nil {
			t.Fatal(err)
		}
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
		s = open(t, dir)
		s.Note([]Event{event(1, 6, 1)})
		write(t, s)
		if got := told(t, open(t, dir), Query{}); got != "1.5 1.6" {
			t.Errorf("after %q: %s", rest, got)
		}
	}
}

// TestAMonthIsKept: and the newest are found without reading it all.
func TestAMonthIsKept(t *testing.T) {
	s := open(t, t.TempDir())
	for day := range 40 {
		s.Note([]Event{event(1, uint64(day+1), day*24*60)})
		write(t, s)
	}
	if got := told(t, s, Query{Limit: 3}); got != "1.38 1.39 1.40" {
		t.Error(got)
	}
	events, err := s.Select(Query{})
	if err != nil || len(events) < 31 || len(events) > 33 {
		t.Errorf("%d days are kept: %v", len(events), err)
	}
	if got := told(t, s, Query{Since: begin.Add(38 * 24 * time.Hour)}); got != "1.39 1.40" {
		t.Error(got)
	}
}

// TestFullDisk: what could not be written is written later, and the daemon goes on.
func TestFullDisk(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	s.Note([]Event{event(1, 5, 0)})
	if s.write(false) == nil {
		t.Fatal("written to nowhere")
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	ctx, end := context.WithCancel(t.Context())
	end()
	s.Run(ctx)
	if got := told(t, open(t, dir), Query{}); got != "1.5" {
		t.Error(got)
	}
}
