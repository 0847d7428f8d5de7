package history

import (
	"context"
	"errors"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// What a node keeps of the past: a month, and never more than this on its disk. Where
// that is full, the oldest goes first.
const (
	Keep        = 31 * 24 * time.Hour
	KeepBytes   = 64 << 20
	segmentSize = 2 << 20
	mostWaiting = 20000
)

// Store keeps events in a folder.
//
// The goroutine that applies the log only hands events over: a slow disk holds up no
// decision. What is not written yet when the daemon ends is found again when it replays the
// log, or, where it starts with a newer snapshot, asked of the others as a gap.
type Store struct {
	dir string
	log hclog.Logger

	wake chan struct{}

	disk    sync.Mutex // taken before mu
	all     []segment  // the newest last
	current int        // among them, or -1
	written Place      // everything up to here is on the disk, but for the gaps
	broken  bool       // the last write failed, and that was said

	mu      sync.Mutex // never held while the disk is waited for
	waiting []Event
	newest  Place // of what is kept or waits
	gaps    []Gap
	stale   bool // what is known of gaps is not on the disk

	holes    []Gap // gaps that nobody could fill completely
	dropping Place // see dropsAfter

	// For followers.
	recent      []Event // all events after recentAfter
	recentAfter Cursor
	end         Cursor
	cutOff      time.Time
	changed     notify.Broadcast
}

// Open reads a folder, and makes it if there is none.
func Open(dir string, log hclog.Logger) (*Store, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	s := &Store{dir: dir, log: log, wake: make(chan struct{}, 1), current: -1}
	var err error
	if s.all, err = segments(dir); err != nil {
		return nil, err
	}
	k, err := readKnown(dir)
	s.newest, s.gaps, s.holes = k.Until, k.Gaps, k.Holes
	for _, g := range slices.Concat(s.gaps, s.holes) {
		s.endAt(pastEntry(g.Until))
	}
	if n := len(s.all); n > 0 {
		s.current = n - 1
		s.endAt(s.all[n-1].last.Cursor())
		if last := s.all[n-1].last.Place; last.Compare(s.newest) > 0 {
			s.newest = last
		}
	}
	s.written = s.newest
	return s, err
}

// endAt moves the end past events that are not in memory.
func (s *Store) endAt(c Cursor) {
	if c.Compare(s.end) > 0 {
		s.end, s.recentAfter, s.recent = c, c, nil
	}
}

// Note takes in the events of the next entry. An entry that is replayed brings nothing new.
func (s *Store) Note(events []Event) {
	if s == nil || len(events) == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if events[0].Place.Compare(s.newest) <= 0 {
		return
	}
	s.newest = events[0].Place
	if s.waiting = append(s.waiting, events...); len(s.waiting) > mostWaiting {
		extra := len(s.waiting) - mostWaiting
		s.addHole(Gap{After: s.dropsAfter(), Until: s.waiting[extra-1].Place})
		s.waiting = slices.Delete(s.waiting, 0, extra)
	}
	s.remember(events)
	s.ring()
}

func (s *Store) ring() {
	notify.Send(s.wake)
}

// Run writes what was noted, in batches, until ctx ends.
func (s *Store) Run(ctx context.Context) {
	for {
		select {
		case <-s.wake:
		case <-ctx.Done():
			s.tell(s.write(true))
			return
		}
		_ = sleep.For(ctx, 200*time.Millisecond) // what follows at once is written with it
		s.tell(s.write(false))
	}
}

// tell logs the first of several failures.
func (s *Store) tell(err error) {
	s.disk.Lock()
	defer s.disk.Unlock()
	if err != nil && !s.broken {
		s.log.Error("cannot write the cluster history: some events will be missing from 'crm history' on this node", "error", err)
	}
	s.broken = err != nil
}

// Reached says that a snapshot of the state at this place is being taken: when the daemon
// starts with it, what came before is not replayed.
func (s *Store) Reached(at Place) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if at.Compare(s.newest) > 0 {
		s.newest = at
	}
	s.stale = true
	s.ring()
}

func (s *Store) write(sync bool) error {
	s.disk.Lock()
	defer s.disk.Unlock()
	s.mu.Lock()
	batch, stale, newest := slices.Clone(s.waiting), s.stale, s.newest
	s.mu.Unlock()
	if len(batch) > 0 {
		if err := s.keep(batch, sync); err != nil {
			return err
		}
		last := batch[len(batch)-1].Place
		s.mu.Lock()
		s.waiting = slices.DeleteFunc(s.waiting, func(e Event) bool { return e.Place.Compare(last) <= 0 })
		s.dropping = Place{}
		s.mu.Unlock()
	}
	s.written = newest
	if stale {
		return s.saveKnown()
	}
	return nil
}

// keep appends events to the newest segment, or begins one.
func (s *Store) keep(events []Event, sync bool) error {
	if s.current < 0 || s.all[s.current].size > segmentSize || events[0].At.Sub(s.all[s.current].begun) > 24*time.Hour {
		next, err := newSegment(s.dir, events[0].At)
		if err != nil {
			return err
		}
		s.all = append(s.all, next)
		s.current = len(s.all) - 1
	}
	if err := s.all[s.current].write(events, sync); err != nil {
		return err
	}
	return s.forget()
}

// forget removes what is too old, or too much.
func (s *Store) forget() error {
	now, total := s.all[s.current].last.At, int64(0)
	for _, one := range s.all {
		total += one.size
	}
	var err error
	for len(s.all) > 1 && s.current > 0 && (total > KeepBytes || now.Sub(s.all[0].last.At) > Keep) {
		total -= s.all[0].size
		s.mu.Lock()
		s.holes = slices.DeleteFunc(s.holes, func(g Gap) bool { return g.Until.Compare(s.all[0].last.Place) <= 0 })
		s.mu.Unlock()
		err = errors.Join(err, os.Remove(s.all[0].path))
		s.all, s.current = s.all[1:], s.current-1
	}
	return err
}

// dropsAfter is where a hole begins if the oldest waiting events are dropped. While the disk fails, one
// hole grows. It needs mu.
func (s *Store) dropsAfter() Place {
	if s.dropping == (Place{}) {
		s.dropping = Place{s.waiting[0].Term, s.waiting[0].Index - 1}
	}
	return s.dropping
}
