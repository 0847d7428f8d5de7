package state

import (
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// KeepOnce is how many changes with an idempotency key the state remembers.
const KeepOnce = 256

// Once marks a command that must not take effect a second time when its request is repeated.
type Once struct {
	Key     string `json:"key"`              // a digest of the author and the key that the client chose
	Request string `json:"request"`          // a digest of the request
	Text    string `json:"text,omitempty"`   // of the first answer
	Object  string `json:"object,omitempty"` // of the first answer
	Index   uint64 `json:"index,omitempty"`  // of the change; Apply fills it in
}

// DoneWith finds the change that was made with a key.
func (s *State) DoneWith(key string) (Once, bool) {
	return lists.Find(s.Done, func(o Once) bool { return o.Key == key })
}

// RemembersSince says whether the keys of all changes after an index are still known.
func (s *State) RemembersSince(index uint64) bool {
	return len(s.Done) < KeepOnce || s.Done[0].Index <= index
}

// runOnce runs the command, unless one with the same key took effect before.
//
// Invariant: of the commands with one key, at most one takes effect, whichever nodes propose them.
func (t *transition) runOnce() *Refusal {
	if t.c.Once == nil {
		return t.run()
	}
	if _, done := t.s.DoneWith(t.c.Once.Key); done {
		return refuse(Conflict, "a change with this idempotency key was made already")
	}
	done := *t.c.Once
	done.Index = t.s.Index
	t.s.Done = bounded(t.s.Done, KeepOnce, done)
	return t.run()
}
