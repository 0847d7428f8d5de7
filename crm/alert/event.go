package alert

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// Kind is what an event is about, in the words that an alert selects by.
type Kind string

// The kinds of events.
const (
	Node      Kind = "nodes"
	Fencing   Kind = "fencing"
	Resource  Kind = "resources"
	Attribute Kind = "attributes"
	Servers   Kind = "servers" // of a virtual server
	History   Kind = "history" // every event of the history, with its reason; for webhooks
)

// Event is something that happened.
type Event struct {
	Index uint64    `json:"index"` // of the log's entry; events of one entry share it
	At    time.Time `json:"at"`
	Kind  Kind      `json:"kind"`
	Node  string    `json:"node"`
	Text  string    `json:"text"` // one line for people

	State string `json:"state,omitempty"` // of a node: member or lost

	// An operation on a resource, or a fencing.
	Task     string        `json:"task,omitempty"`
	Resource string        `json:"resource,omitempty"`
	Interval time.Duration `json:"interval-ns,omitempty"`
	RC       int64         `json:"rc"`
	Expected int64         `json:"expected-rc"`
	Status   int64         `json:"status"`
	Took     time.Duration `json:"took-ns,omitempty"`
	Reason   string        `json:"reason,omitempty"` // what the agent said of a failure

	// The servers of a virtual server that have failed, and those that have returned, separated by
	// blanks.
	Failed string `json:"failed-servers,omitempty"`
	Good   string `json:"good-servers,omitempty"`

	// Of a run. Output is the end of what it has printed.
	Job    string `json:"job,omitempty"`
	Run    uint64 `json:"run,omitempty"`
	Output string `json:"output,omitempty"`

	Attribute string `json:"attribute,omitempty"`
	Value     string `json:"value,omitempty"`

	// Of the kind History: the event as the API tells it, and the cursor after it.
	History any    `json:"event,omitempty"`
	Cursor  string `json:"cursor,omitempty"`
}

// String is the event as one line of a log.
func (e Event) String() string {
	return fmt.Sprintf("%s %s: %s", e.At.UTC().Format("2006-01-02 15:04:05"), e.Kind, e.Text)
}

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
