package state

import (
	"fmt"
	"strings"
	"testing"
)

func TestDraftsAreBoundedAndChangedOnlyAsSeen(t *testing.T) {
	apply := func(s *State, set SetDraft) *State {
		data, err := (&Command{SetDraft: &set}).Encode()
		next, out := Apply(s, Entry{Index: s.Index + 1, Term: 1, Data: data})
		if err != nil || out.Refused != nil {
			t.Fatal(err, out.Refused)
		}
		return next
	}
	s := New()
	for i := range MaxDrafts {
		s = apply(s, SetDraft{Name: fmt.Sprint("d", i)})
	}
	large := DraftText{Documents: []Document{{Name: "a.hcl", Text: strings.Repeat("#", MaxDraftBytes)}}}
	for _, c := range []struct {
		set  SetDraft
		want Kind
	}{
		{SetDraft{Name: "one-more"}, Conflict},
		{SetDraft{Name: "d0", Seen: 1, DraftText: large}, Conflict},
		{SetDraft{Name: "d0"}, Stale},
		{SetDraft{Name: "d0", Seen: 2, Delete: true}, Stale},
		{SetDraft{Name: "gone", Seen: 2}, NoSuch},
		{SetDraft{Name: "live"}, Invalid},
		{SetDraft{Name: "../x"}, Invalid},
	} {
		if r := Rehearse(s, Command{SetDraft: &c.set}); r == nil || r.Kind != c.want {
			t.Errorf("%s at revision %d: got %v, want %s", c.set.Name, c.set.Seen, r, c.want)
		}
	}
	after := apply(s, SetDraft{Name: "d0", Seen: 1, Delete: true})
	if len(s.Drafts) != MaxDrafts || len(after.Drafts) != MaxDrafts-1 || len(after.Changed) > 0 {
		t.Errorf("%d drafts before and %d after a deletion, which outdates %v", len(s.Drafts), len(after.Drafts), after.Changed)
	}
}

func TestDraftsStayOutOfOlderLogs(t *testing.T) {
	if _, err := (&Command{SetDraft: &SetDraft{Name: "d"}}).EncodeFor(7); err == nil {
		t.Error("a log of format 7 takes a draft")
	}
}
