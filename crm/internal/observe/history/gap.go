package history

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/holdfast-ha/holdfast/internal/durable"
)

// Gap is a part of the log of which this member saw only what came of it: it was off, or
// new, and got a snapshot. The others are asked what happened in it.
type Gap struct {
	After Place `json:"after"`
	Until Place `json:"until"`
}

// known is what a store knows of its own completeness.
type known struct {
	Until Place `json:"until"` // everything up to here was seen, but for the gaps
	Gaps  []Gap `json:"gaps,omitempty"`
	Holes []Gap `json:"holes,omitempty"`
}

func knownFile(dir string) string { return filepath.Join(dir, "known.json") }

func readKnown(dir string) (known, error) {
	data, err := os.ReadFile(knownFile(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return known{}, nil
	}
	if err != nil {
		return known{}, err
	}
	var out known
	if json.Unmarshal(data, &out) != nil {
		return known{}, nil // it was being written when the power failed: then others are asked once more
	}
	return out, nil
}

func (s *Store) saveKnown() error {
	s.mu.Lock()
	data, err := json.Marshal(known{Until: s.written, Gaps: s.gaps, Holes: s.holes})
	s.stale = false
	s.mu.Unlock()
	if err == nil {
		err = durable.WriteFile(knownFile(s.dir), data, 0o600)
	}
	if err != nil {
		s.mu.Lock()
		s.stale = true
		s.mu.Unlock()
	}
	return err
}

// Jumped says that the state was replaced by that of a snapshot.
func (s *Store) Jumped(to Place) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if to.Compare(s.newest) <= 0 {
		return
	}
	s.gaps = slices.DeleteFunc(s.gaps, func(g Gap) bool { return g.After.Compare(s.newest) >= 0 }) // they are parts of this one
	s.gaps = append(s.gaps, Gap{After: s.newest, Until: to})
	s.newest, s.stale = to, true
	s.endAt(pastEntry(to))
	s.changed.Notify()
	s.ring()
}

// Gaps are those that nobody has filled yet.
func (s *Store) Gaps() []Gap {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.gaps)
}

// Lacks says whether this member may miss events of a part of the log.
func (s *Store) Lacks(part Gap) bool {
	if s == nil {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(slices.Concat(s.gaps, s.holes), func(g Gap) bool {
		return g.After.Compare(part.Until) < 0 && part.After.Compare(g.Until) < 0
	})
}

// addHole needs mu. A hole that begins within the last one, or right after it, extends that.
func (s *Store) addHole(g Gap) {
	s.stale = true
	if n := len(s.holes); n > 0 && s.holes[n-1].After.Compare(g.After) <= 0 && g.After.Compare(s.holes[n-1].Until) <= 0 {
		if g.Until.Compare(s.holes[n-1].Until) > 0 {
			s.holes[n-1].Until = g.Until
		}
		return
	}
	s.holes = append(s.holes, g)
}

// Fill takes in the events of a gap from a member that has all of them.
func (s *Store) Fill(g Gap, events []Event) error { return s.fill(g, events, true) }

// Patch takes in what is known of a gap when no member has all of it. Followers are told of the gap
// from then on.
func (s *Store) Patch(g Gap, events []Event) error { return s.fill(g, events, false) }

func (s *Store) fill(g Gap, events []Event, whole bool) error {
	s.disk.Lock()
	defer s.disk.Unlock()
	if len(events) > 0 {
		own, err := newSegment(s.dir, events[0].At)
		if err == nil {
			err = own.write(inOrder(events), true)
		}
		if err != nil {
			return err
		}
		s.all = append([]segment{own}, s.all...) // it is older than what is being written
		if s.current >= 0 {
			s.current++
		}
	}
	s.mu.Lock()
	s.gaps = slices.DeleteFunc(s.gaps, func(open Gap) bool { return open == g })
	if !whole {
		s.addHole(g)
	}
	s.changed.Notify()
	s.mu.Unlock()
	err := s.saveKnown()
	s.mu.Lock()
	s.stale = s.stale || s.written != s.newest // the file does not say yet how far this member has come
	s.mu.Unlock()
	return err
}
