package alert

import (
	"cmp"
	"slices"
	"sync"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// keep is how many events a member remembers. Older ones are dropped even if they were
// never sent.
const keep = 1000

// Queue is the latest events, as each member finds them when it applies the log.
type Queue struct {
	mu     sync.Mutex
	events []Event
}

// Note takes in what changed from one state to the next.
func (q *Queue) Note(before, after *state.State) { q.Add(Between(before, after)) }

// Add takes in the events of the next entry.
func (q *Queue) Add(events []Event) {
	if len(events) == 0 {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.events = append(q.events, events...)
	if extra := len(q.events) - keep; extra > keep { // seldom, for it moves all that stays
		q.events = slices.Delete(q.events, 0, extra)
	}
}

// After lists the events of all entries after an index.
func (q *Queue) After(index uint64) []Event {
	q.mu.Lock()
	defer q.mu.Unlock()
	first, _ := slices.BinarySearchFunc(q.events, index+1, func(e Event, i uint64) int { return cmp.Compare(e.Index, i) })
	return slices.Clone(q.events[first:])
}
