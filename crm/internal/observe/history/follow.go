package history

import (
	"errors"
	"slices"
	"sort"
	"time"
)

// keepRecent is how many events stay in memory at least, so that followers need no disk.
const keepRecent = 4096

// ErrForgotten says that events after a cursor are no longer kept.
var ErrForgotten = errors.New("the events after this cursor are no longer kept")

// Page is the next piece of the history for somebody who follows it.
type Page struct {
	Events []Event // shared: do not change them

	// Gap is set instead of Events where this member lacks what comes next. With Asking,
	// the other members may still supply it.
	Gap    *Gap
	Asking bool
}

// Changed is closed when there are new events, when a gap opens or closes, and when the
// quorum comes or goes. Take it before calling Next.
func (s *Store) Changed() <-chan struct{} {
	return s.changed.Next()
}

// remember needs mu. Pages share the slice, so its elements are never moved.
func (s *Store) remember(events []Event) {
	s.recent, s.end = append(s.recent, events...), events[len(events)-1].Cursor()
	if extra := len(s.recent) - keepRecent; extra > keepRecent {
		s.recentAfter = s.recent[extra-1].Cursor()
		s.recent = slices.Clone(s.recent[extra:])
	}
	s.changed.Notify()
}

// End is the cursor after everything that has happened so far.
func (s *Store) End() Cursor {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.end
}

// SetCutOff says since when this member has no quorum, and so learns of no events. The zero
// time says that it has quorum.
func (s *Store) SetCutOff(since time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cutOff = since
	s.changed.Notify()
}

// CutOff is what SetCutOff was last told.
func (s *Store) CutOff() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cutOff
}

// Next returns what follows a cursor: some events, a gap, or nothing if the cursor is at the end.
//
// Invariant: a follower that goes on from the last event of each page gets every event once and
// in order, or is told of what it misses.
func (s *Store) Next(after Cursor) (Page, error) {
	s.mu.Lock()
	if after.Compare(s.recentAfter) >= 0 {
		defer s.mu.Unlock()
		first := sort.Search(len(s.recent), func(i int) bool { return s.recent[i].Cursor().Compare(after) > 0 })
		return Page{Events: slices.Clip(s.recent[first:])}, nil
	}
	s.mu.Unlock()
	s.disk.Lock()
	defer s.disk.Unlock() // no gap is filled and no segment is forgotten meanwhile
	gap, asking, newest := s.gapAfter(after)
	if s.forgot(after) && (gap == nil || gap.After.Compare(after.Place) > 0) {
		return Page{}, ErrForgotten
	}
	q := Query{Until: s.pageEnd(after, newest), Which: func(e *Event) bool { return e.Cursor().Compare(after) > 0 }}
	if after.Index > 0 {
		q.After = Place{after.Term, after.Index - 1} // the entry may have further parts
	}
	events, err := s.find(q)
	if err != nil || gap == nil {
		return Page{Events: events}, err
	}
	if events = slices.DeleteFunc(events, func(e Event) bool { return e.Place.Compare(gap.After) > 0 }); len(events) > 0 {
		return Page{Events: events}, nil
	}
	return Page{Gap: gap, Asking: asking}, nil
}

// Beyond returns the events that this member has of a gap after a cursor, and the cursor from which
// to go on.
func (s *Store) Beyond(g Gap, after Cursor) ([]Event, Cursor, error) {
	events, err := s.Select(Query{After: g.After, Until: g.Until, Which: func(e *Event) bool { return e.Cursor().Compare(after) > 0 }})
	return events, pastEntry(g.Until), err
}

// gapAfter finds the first gap or hole that ends after a cursor.
func (s *Store) gapAfter(c Cursor) (first *Gap, asking bool, newest Place) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, g := range slices.Concat(s.gaps, s.holes) {
		if pastEntry(g.Until).Compare(c) > 0 && (first == nil || g.After.Compare(first.After) < 0) {
			first, asking = &g, i < len(s.gaps)
		}
	}
	return first, asking, s.newest
}

// forgot says whether a cursor lies before everything that is kept. It needs disk.
func (s *Store) forgot(c Cursor) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	endsGap := func(g Gap) bool { return g.Until == c.Place }
	if c == (Cursor{}) || len(s.all)+len(s.waiting) == 0 || slices.ContainsFunc(s.gaps, endsGap) || slices.ContainsFunc(s.holes, endsGap) {
		return false
	}
	if len(s.waiting) > 0 && s.waiting[0].Place.Compare(c.Place) <= 0 {
		return false
	}
	return !slices.ContainsFunc(s.all, func(one segment) bool { return one.first.Compare(c.Place) <= 0 })
}

// pageEnd bounds a page to about one segment. It needs disk.
func (s *Store) pageEnd(after Cursor, newest Place) Place {
	end := newest
	for _, one := range s.all {
		if one.last.Cursor().Compare(after) > 0 && one.last.Place.Compare(end) < 0 {
			end = one.last.Place
		}
	}
	return end
}

// AfterIndex returns the events of the entries after an index, for those who count in indexes
// alone. It looks on the disk only as far back as since. The events are shared.
func (s *Store) AfterIndex(index uint64, since time.Time) ([]Event, error) {
	s.mu.Lock()
	recent, covered := s.recent, index >= s.recentAfter.Index
	s.mu.Unlock()
	if !covered {
		return s.Select(Query{Since: since, Which: func(e *Event) bool { return e.Index > index }})
	}
	return slices.Clip(recent[sort.Search(len(recent), func(i int) bool { return recent[i].Index > index }):]), nil
}
