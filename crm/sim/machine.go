package sim

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// machine caches the results of Apply, Snapshot and Restore for all hosts. They are pure, and a
// State is immutable.
type machine struct {
	first *state.State
	done  map[uint64]applied // by index
	saved []saved            // snapshots, the latest one last
}

type applied struct {
	before, after *state.State
	entry         state.Entry
	out           state.Outcome
}

// saved is a state's snapshot.
type saved struct {
	of      *state.State
	data    []byte
	compact bool
	read    bool // Restore has read it once
}

func newMachine() machine {
	return machine{first: state.New(), done: map[uint64]applied{}}
}

func (m *machine) apply(before *state.State, e state.Entry) (*state.State, state.Outcome) {
	if a, ok := m.done[e.Index]; ok && a.before == before && a.entry.Term == e.Term && bytes.Equal(a.entry.Data, e.Data) {
		return a.after, a.out
	}
	after, out := state.Apply(before, e)
	m.done[e.Index] = applied{before, after, e, out}
	return after, out
}

func (m *machine) snapshot(s *state.State, compact bool) ([]byte, error) {
	for _, known := range slices.Backward(m.saved) {
		if known.of == s && known.compact == compact {
			return known.data, nil
		}
	}
	data, err := render(s, compact)
	if err == nil {
		m.saved = append(m.saved, saved{of: s, data: data, compact: compact})
	}
	return data, err
}

func render(s *state.State, compact bool) ([]byte, error) {
	if compact {
		return s.CompactSnapshot()
	}
	return s.Snapshot()
}

// restore reads a snapshot, and compares it with what applying the log came to.
func (m *machine) restore(data []byte) (*state.State, error) {
	for _, known := range slices.Backward(m.saved) {
		if known.read && bytes.Equal(known.data, data) {
			return known.of, nil
		}
	}
	s, err := state.Restore(data)
	if err != nil {
		return nil, err
	}
	known, ok := m.done[s.Index]
	if !ok {
		return s, nil
	}
	compact := data[0] != '{'
	if same, err := m.snapshot(known.after, compact); err != nil || !bytes.Equal(same, data) {
		return nil, fmt.Errorf("the snapshot of index %d differs from the state built from the log (%v)", s.Index, err)
	}
	if again, err := render(s, compact); err != nil || !bytes.Equal(again, data) {
		return nil, fmt.Errorf("the snapshot of index %d decodes to a different state (%v)", s.Index, err)
	}
	m.saved = append(m.saved, saved{known.after, data, compact, true})
	return known.after, nil
}
