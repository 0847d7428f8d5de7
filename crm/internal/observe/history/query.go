package history

import (
	"slices"
	"time"
)

// Query selects events. The zero value selects all.
type Query struct {
	After, Until Place     // of the log: After itself is not meant, Until is
	Since        time.Time // not before
	Limit        int       // the newest ones; 0: no limit
	Which        func(e *Event) bool
}

func (q *Query) wants(e *Event) bool {
	return e.Place.Compare(q.After) > 0 && (q.Until == Place{} || e.Place.Compare(q.Until) <= 0) && !e.At.Before(q.Since) &&
		(q.Which == nil || q.Which(e))
}

// Select finds events, the oldest first, and each once.
func (s *Store) Select(q Query) ([]Event, error) {
	if s == nil {
		return nil, nil
	}
	s.disk.Lock()
	defer s.disk.Unlock() // a segment that is read is not forgotten meanwhile
	return s.find(q)
}

// find needs disk.
func (s *Store) find(q Query) ([]Event, error) {
	var out []Event
	take := func(e Event) {
		if e = e.Typed(); q.wants(&e) {
			out = append(out, e)
		}
	}
	s.mu.Lock()
	for _, e := range s.waiting {
		take(e)
	}
	s.mu.Unlock()
	sorted := slices.Clone(s.all)
	slices.SortStableFunc(sorted, func(a, b segment) int { return b.last.Compare(a.last) })
	for _, one := range sorted {
		if one.last.Place.Compare(q.After) <= 0 || one.last.At.Before(q.Since) {
			break
		}
		if out = inOrder(out); q.Limit > 0 && len(out) >= q.Limit && one.last.Compare(out[len(out)-q.Limit]) < 0 {
			break
		}
		if q.Until != (Place{}) && one.first.Compare(q.Until) > 0 {
			continue
		}
		if err := one.read(take); err != nil {
			return nil, err
		}
	}
	if out = inOrder(out); q.Limit > 0 && len(out) > q.Limit {
		out = out[len(out)-q.Limit:]
	}
	return out, nil
}

func inOrder(events []Event) []Event {
	slices.SortStableFunc(events, Event.Compare)
	return slices.CompactFunc(events, func(a, b Event) bool { return a.Compare(b) == 0 })
}

// Begun is when the first event happened that is kept, zero if there is none.
func (s *Store) Begun() time.Time {
	if s == nil {
		return time.Time{}
	}
	s.disk.Lock()
	defer s.disk.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	var first time.Time
	earlier := func(at time.Time) {
		if first.IsZero() || at.Before(first) {
			first = at
		}
	}
	for _, one := range s.all {
		earlier(one.begun)
	}
	if len(s.waiting) > 0 {
		earlier(s.waiting[0].At)
	}
	return first
}
