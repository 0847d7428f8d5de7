package nodelog

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestTheJournalIsReadOldestFirst(t *testing.T) {
	got := parseJournal("1700000002.000007 crm[9]: second\n                  and more\n-- Boot 5e1f --\n1700000001.500000 crm[7]: first\n")
	want := Excerpt{Lines: []Line{{time.Unix(1700000001, 5e8), "crm[7]: first"}, {time.Unix(1700000002, 7000), "crm[9]: second and more"}}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if e := parseJournal(strings.Repeat("1.000000 "+strings.Repeat("x", 1000)+"\n", 5000)); len(e.Lines) == 5000 || e.Note == "" {
		t.Errorf("%d lines of 5 MB are kept, with the note %q", len(e.Lines), e.Note)
	}
}

func TestATailKeepsTheNewestLinesAndSaysSo(t *testing.T) {
	t.Setenv("JOURNAL_STREAM", "")
	var tail Tail
	for i := range 1000 {
		fmt.Fprintf(&tail, "2026-03-01T10:00:00.000Z %01000d\n", i)
	}
	e := Read(t.Context(), "", &tail, Period{})
	if len(e.Lines) != tailBytes/1000 || e.Lines[len(e.Lines)-1].Text != fmt.Sprintf("%01000d", 999) || e.Note == "" {
		t.Errorf("%d lines, with the note %q", len(e.Lines), e.Note)
	}
	if e := Read(t.Context(), "", &tail, Period{Since: time.Now().Add(time.Hour)}); len(e.Lines) > 0 || e.Note != "" {
		t.Errorf("the future has %d lines, and the note %q", len(e.Lines), e.Note)
	}
}
