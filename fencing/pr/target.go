package pr

import (
	"slices"
	"sync"
)

// Target is a shared disk in memory.
type Target struct {
	mu       sync.Mutex
	keys     map[string]uint64 // by machine
	reserved Type
	holder   string
}

// NewTarget returns a disk with which nobody is registered.
func NewTarget() *Target { return &Target{keys: map[string]uint64{}} }

// From is the disk as a machine sees it.
func (t *Target) From(machine string) Disk { return seen{t, machine} }

// Write is nil if a machine may write, and [ErrConflict] if not.
func (t *Target) Write(machine string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.reserved != None && t.keys[machine] == 0 {
		return ErrConflict
	}
	return nil
}

type seen struct {
	*Target
	machine string
}

func (seen) Close() error { return nil }

func (s seen) Keys() ([]uint64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var keys []uint64
	for _, k := range s.keys {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys, nil
}

func (s seen) Reservation() (Reservation, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.reserved == None {
		return Reservation{}, nil
	}
	return Reservation{Type: s.reserved, Key: s.keys[s.holder]}, nil
}

func (s seen) Register(key uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.keys[s.machine] = key
	return nil
}

func (s seen) Reserve(key uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case key == 0 || s.keys[s.machine] != key:
		return ErrConflict
	case s.reserved != None && s.holder != s.machine:
		return ErrConflict
	}
	s.reserved, s.holder = RegistrantsOnly, s.machine
	return nil
}

func (s seen) Preempt(mine, theirs uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	found := false
	if mine == 0 || s.keys[s.machine] != mine {
		return ErrConflict
	}
	for m, key := range s.keys {
		if key != theirs {
			continue
		}
		found = true
		if m == s.holder && s.reserved != None {
			s.holder = s.machine // the host that preempts the holder holds the reservation
		}
		if m != s.machine {
			delete(s.keys, m)
		}
	}
	if !found {
		return ErrConflict // SPC-4 5.13.11.3: no registration has this key
	}
	return nil
}
