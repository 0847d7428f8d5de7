package alert

import (
	"fmt"
	"time"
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
