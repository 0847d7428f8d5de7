package apitypes

import (
	"encoding/json"
	"net/url"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
)

// Notice is what a stream of events says about itself.
type Notice string

// The notices.
const (
	NoticeStart    Notice = "start"     // the first line; its cursor is where the stream begins
	NoticeAlive    Notice = "alive"     // nothing was sent for 15 s
	NoticeGap      Notice = "gap"       // this node lacks a part of the history; the stream continues after that part
	NoticeNoQuorum Notice = "no-quorum" // this node learns of no events until it has quorum again
	NoticeQuorum   Notice = "quorum"    // it has quorum again, and what it missed follows
)

// News is one line of a stream of events: an event or a notice.
type News struct {
	Cursor string         `json:"cursor"`           // the position from which any node can resume the stream after this line
	Event  *history.Event `json:"event,omitempty"`  // what happened, and why
	Notice Notice         `json:"notice,omitempty"` // set instead of an event
	Text   string         `json:"text,omitempty"`   // the event with its reason, or the notice, for people
}

// EventsQuery selects events to follow.
type EventsQuery struct {
	After    string // a cursor; "0": from the oldest event that is kept; "": from now on
	Node     string // where it happened
	Resource string // and what is in it
}

// HistoryQuery selects what of the past is told. The zero value selects all.
type HistoryQuery struct {
	Since        time.Time
	Limit        int           // the newest ones; 0: no limit
	Node         string        // where it happened
	Resource     string        // and what is in it
	After, Until history.Place // of the log
	Versions     bool          // with the texts of configurations
	Whole        bool          // refused if this node may lack events between After and Until
}

func (q HistoryQuery) Encode() string {
	v := url.Values{}
	set := func(name, text string, is bool) {
		if is {
			v.Set(name, text)
		}
	}
	place := func(p history.Place) string { b, _ := json.Marshal(p); return string(b) }
	set("since", q.Since.UTC().Format(time.RFC3339Nano), !q.Since.IsZero())
	set("limit", strconv.Itoa(q.Limit), q.Limit > 0)
	set("node", q.Node, q.Node != "")
	set("resource", q.Resource, q.Resource != "")
	set("after", place(q.After), q.After != history.Place{})
	set("until", place(q.Until), q.Until != history.Place{})
	set("versions", "true", q.Versions)
	set("whole", "true", q.Whole)
	return v.Encode()
}
