package lookup

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// Imagine applies a command to a copy of the state.
func Imagine(from *state.State, cmd state.Command, now time.Time) (*state.State, error) {
	cmd.At = now.UnixMilli()
	data, err := cmd.Encode()
	if err != nil {
		return nil, err
	}
	to, out := state.Apply(from, state.Entry{Index: from.Index + 1, Term: from.Term, Data: data})
	if out.Refused != nil {
		return nil, out.Refused
	}
	return to, nil
}

// Supposing is the state after a command, or st if that is refused.
func Supposing(st *state.State, cmd state.Command, now time.Time) *state.State {
	if next, err := Imagine(st, cmd, now); err == nil {
		return next
	}
	return st
}
