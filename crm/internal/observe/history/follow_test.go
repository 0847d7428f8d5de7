package history

import (
	"errors"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// follow reads from a cursor to the end. gap says that it was told of one.
func follow(t rapid.TB, s *Store, from Cursor) (got []Cursor, gap bool) {
	for {
		page, err := s.Next(from)
		if err != nil {
			t.Fatalf("after %v: %v", from, err)
		}
		if page.Gap != nil {
			gap = true
			if page.Events, from, err = s.Beyond(*page.Gap, from); err != nil {
				t.Fatalf("%v", err)
			}
		} else if len(page.Events) == 0 {
			return got, gap
		} else {
			from = page.Events[len(page.Events)-1].Cursor()
		}
		for _, e := range page.Events {
			got = append(got, e.Cursor())
		}
	}
}

// TestAFollowerGetsEverythingOnceOrIsTold holds the store against a list of all events, through writes,
// restarts, snapshots and filled gaps.
func TestAFollowerGetsEverythingOnceOrIsTold(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		dir := t.TempDir()
		s, index := open(t, dir), uint64(0)
		var all []Event
		entry := func() (events []Event) {
			index++
			for part := range rapid.IntRange(1, 3).Draw(r, "parts") {
				e := event(1+index/5, index, int(index)*600) // a new segment every few entries
				e.Part = part
				events = append(events, e)
			}
			all = append(all, events...)
			return events
		}
		for range rapid.IntRange(1, 25).Draw(r, "steps") {
			switch step := rapid.IntRange(0, 6).Draw(r, "step"); {
			case step < 3:
				s.Note(entry())
			case step < 5:
				if err := s.write(false); err != nil {
					r.Fatal(err)
				}
				if step == 4 {
					s = open(t, dir)
				}
			case step == 5:
				entry()
				s.Jumped(entry()[0].Place)
			case len(s.Gaps()) > 0:
				g := s.Gaps()[0]
				missed := slices.DeleteFunc(slices.Clone(all), func(e Event) bool { return e.Place.Compare(g.After) <= 0 || e.Place.Compare(g.Until) > 0 })
				if err := s.Fill(g, missed); err != nil {
					r.Fatal(err)
				}
			}
		}
		want := []Cursor{{}}
		for _, e := range all {
			want = append(want, e.Cursor())
		}
		want = want[rapid.IntRange(0, len(all)).Draw(r, "seen"):]
		got, gap := follow(r, s, want[0])
		if gap && len(s.Gaps()) == 0 {
			r.Fatal("a gap that is none")
		}
		if want = want[1:]; gap {
			want = slices.DeleteFunc(want, func(c Cursor) bool {
				return s.Lacks(Gap{After: Place{c.Term, c.Index - 1}, Until: c.Place}) && !slices.Contains(got, c)
			})
		}
		if !slices.Equal(got, want) {
			r.Fatalf("got %v, want %v; told of a gap: %v", got, want, gap)
		}
	})
}

func TestAFollowerFarBehindReadsTheDisk(t *testing.T) {
	s := open(t, t.TempDir())
	for i := range uint64(3 * keepRecent) {
		s.Note([]Event{event(1, i+1, 0)})
	}
	write(t, s)
	if got, gap := follow(t, s, event(1, 1, 0).Cursor()); len(got) != 3*keepRecent-1 || gap || !slices.IsSortedFunc(got, Cursor.Compare) {
		t.Errorf("%d events, gap: %v", len(got), gap)
	}
}

func TestACursorFromBeforeWhatIsKeptIsRefused(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	for i, day := range []int{0, 2, 40} {
		s.Note([]Event{event(1, uint64(i+1), day*24*60)})
		write(t, s)
	}
	s = open(t, dir)
	if _, err := s.Next(event(1, 1, 0).Cursor()); !errors.Is(err, ErrForgotten) {
		t.Errorf("got %v", err)
	}
	if got, _ := follow(t, s, Cursor{}); len(got) != 1 {
		t.Errorf("from the beginning: %v", got)
	}
}

// One of two gaps is filled before anything is written, and the other after a restart.
func TestGapsThatAreFilledAroundARestart(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	events := []Event{event(1, 1, 1), event(1, 2, 2), event(1, 3, 3)}
	s.Note(events[:1])
	s.Jumped(events[1].Place)
	s.Jumped(events[2].Place)
	for i := 1; i < len(events); i++ {
		if err := s.Fill(s.Gaps()[0], events[i:i+1]); err != nil {
			t.Fatal(err)
		}
		if got, _ := follow(t, s, Cursor{}); len(got) != i+1 {
			t.Errorf("after %d gaps: %v", i, got)
		}
		write(t, s)
		s = open(t, dir)
	}
}
