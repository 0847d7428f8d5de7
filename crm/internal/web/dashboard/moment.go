package dashboard

import (
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/transitions"
)

// moment is the cluster just after one event.
type moment struct {
	Event          eventRow
	Asked          time.Time // if the viewer asked for a time, and not for this event
	Earlier, Later string    // links
	Known          []knownNode
	Blackout       bool       // may have begun by the time that was asked for
	Causes         []eventRow // oldest first, as are Actions
	Actions        []eventRow
	Command        string

	Version  int64 // of the configuration in force; 0: not known
	Changed  bool  // by this event
	Changes  []config.Change
	Hidden   string // why the changes are not shown
	Rollback *button
}

func (d *Dashboard) momentPage(r *http.Request, now *frame) (*page, error) {
	events, err := d.client.History(r.Context(), api.HistoryQuery{})
	if err != nil {
		return nil, err
	}
	m := &moment{}
	at, err := m.find(r, events)
	if err != nil {
		return nil, err
	}
	m.Event, m.Known = rowOf(events[at]), knownAfter(events, at, now.Status)
	m.Blackout = m.Asked.After(events[at].At.Add(time.Second)) && doubt(m.Known, events[at+1:])
	if at > 0 {
		m.Earlier = rowOf(events[at-1]).Link
	}
	if at+1 < len(events) {
		m.Later = rowOf(events[at+1]).Link
	}
	m.decided(events, events[at])
	for _, e := range events[:at+1] {
		m.Version = max(m.Version, e.ConfigVersion)
	}
	if m.Changed = events[at].ConfigVersion > 0; m.Changed {
		d.tellChanges(r, m)
	}
	return &page{Title: "A moment in the timeline", Section: "timeline", Template: "moment", Data: m}, nil
}

// tellChanges adds what the moment's version changed. It does not ask for a viewer who would be
// refused, because the audit would record that as a try.
func (d *Dashboard) tellChanges(r *http.Request, m *moment) {
	if !d.rights(r).Has(api.RoleConfigure) {
		m.Hidden = "You need the configure role to see the configuration changes."
		return
	}
	changes, err := changesOf(r.Context(), d.client, m.Version)
	m.Changes, m.Hidden = changes, messageOf(err)
	if m.Version > 1 {
		b := action{Do: "rollback", Version: strconv.FormatInt(m.Version-1, 10)}.button()
		b.Label = b.Title + "…"
		m.Rollback = &b
	}
}

// find is the position of the event that a request names by its id, its version, or a time.
func (m *moment) find(r *http.Request, events []history.Event) (int, error) {
	at := slices.IndexFunc(events, func(e history.Event) bool {
		return e.Cursor().String() == r.FormValue("event") || e.ConfigVersion > 0 && strconv.FormatInt(e.ConfigVersion, 10) == r.FormValue("version")
	})
	var err error
	if m.Asked, err = readTime(r); err != nil {
		return 0, err
	}
	if !m.Asked.IsZero() {
		for i, e := range events {
			if !e.At.After(m.Asked) {
				at = i
			}
		}
	}
	if at < 0 {
		return 0, &api.Error{Kind: api.NoSuch, Message: "the history of this node does not reach back to that moment: events are kept for one month"}
	}
	return at, nil
}

// readTime is zero if a request names none.
func readTime(r *http.Request) (time.Time, error) {
	text := r.FormValue("time")
	for _, layout := range []string{time.RFC3339Nano, "2006-01-02T15:04:05", "2006-01-02T15:04"} {
		if t, err := time.Parse(layout, text); err == nil && t.Year() >= 1972 || text == "" {
			return t, nil
		}
	}
	return time.Time{}, badRequest("%q is not a time such as 2026-03-01T14:00", text)
}

// decided finds the transition that an event belongs to.
func (m *moment) decided(events []history.Event, e history.Event) {
	for _, t := range transitions.Of(events) {
		if !slices.ContainsFunc(t.Events(), func(x history.Event) bool { return x.Compare(e) == 0 && x.At.Equal(e.At) }) {
			continue
		}
		m.Causes, m.Actions = eventRows(t.Causes), eventRows(t.Actions[:min(len(t.Actions), maxLines)])
		slices.Reverse(m.Causes)
		slices.Reverse(m.Actions)
		m.Command = "crm history transition " + strconv.FormatUint(t.Number, 10)
	}
}
