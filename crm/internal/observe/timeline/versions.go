package timeline

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// Of the newest configurations in a history it is told what they changed, and of each change so
// many objects are named: the commands that stand beside them show all.
const (
	versionsTold = 50
	objectsTold  = 6
)

// tellVersions adds to the changes of the configuration what was changed, and how to see and undo it.
func tellVersions(b backend.Extended, events []history.Event) error {
	texts := &texts{backend: b, of: map[int64][]state.Document{}}
	for _, e := range events {
		if e.Version != nil {
			texts.of[e.Version.Version] = e.Version.Documents
		}
	}
	told := 0
	for i, e := range slices.Backward(events) {
		if e.Version == nil || e.Version.Version < 2 || told == versionsTold {
			continue
		}
		told++
		now := e.Version.Version
		before, err := texts.find(now - 1)
		if err != nil {
			return err
		}
		if before == nil {
			continue
		}
		old, _ := config.Decode(apitypes.SetOf(before), config.Options{NoLints: true})
		dec, _ := config.Decode(apitypes.SetOf(e.Version.Documents), config.Options{NoLints: true})
		events[i].Why = fmt.Sprintf("%s; to view the change: crm history diff %d %d; to undo it and all later changes: crm rollback %d", changedObjects(config.Diff(old, dec)), now-1, now, now-1)
	}
	return nil
}

// Teller words events for watchers and webhooks. It remembers what the latest versions changed, so
// that all of them share that work.
type Teller struct {
	backend backend.Extended

	mu  sync.Mutex
	why map[history.Place]string
}

// Told is an event as people and webhooks get it: with what a configuration changed instead of its
// text, which may hold passwords.
func (t *Teller) Told(e history.Event) history.Event {
	if e.Version == nil {
		return e
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	why, known := t.why[e.Place]
	if !known {
		one := []history.Event{e}
		_ = tellVersions(t.backend, one) // without the earlier text the event says less
		if t.why == nil || len(t.why) >= versionsTold {
			t.why = map[history.Place]string{}
		}
		why = one[0].Why
		t.why[e.Place] = why
	}
	e.Why, e.Version = why, nil
	return e
}

// texts are those of earlier configurations. The disk is read only for what is nowhere else.
type texts struct {
	backend backend.Extended
	of      map[int64][]state.Document
	read    bool
}

// find gives the documents of a version, nil if nobody has them any more.
func (t *texts) find(version int64) ([]state.Document, error) {
	if t.of[version] == nil {
		for _, v := range t.backend.State().Versions {
			t.of[v.Version] = v.Documents
		}
	}
	if t.of[version] == nil && !t.read {
		t.read = true
		older, err := OlderVersions(t.backend)
		if err != nil {
			return nil, err
		}
		for _, v := range older {
			t.of[v.Version] = v.Documents
		}
	}
	return t.of[version], nil
}

// changedObjects is "added vip cdn_ip; removed group shop".
func changedObjects(changes []config.Change) string {
	var out []string
	for _, kind := range []struct {
		sign config.Sign
		verb string
	}{{config.Added, "added"}, {config.Changed, "changed"}, {config.Removed, "removed"}} {
		var names []string
		for _, c := range changes {
			switch {
			case c.Sign != kind.sign:
			case c.ID == c.Kind: // there is one of its kind
				names = append(names, c.Kind)
			default:
				names = append(names, strings.TrimSpace(c.Kind+" "+c.ID))
			}
		}
		if more := len(names) - objectsTold; more > 0 {
			names = append(names[:objectsTold], fmt.Sprintf("%d more", more))
		}
		if len(names) > 0 {
			out = append(out, kind.verb+" "+strings.Join(names, ", "))
		}
	}
	if len(out) == 0 {
		return "no object differs"
	}
	return strings.Join(out, "; ")
}

// NewTeller makes a Teller for the events of a daemon.
func NewTeller(b backend.Backend) *Teller { return &Teller{backend: backend.Extend(b)} }

// OlderVersions are the configurations before the present one, the oldest first: the
// state keeps the last ones, this node's history those of a month.
func OlderVersions(b backend.Extended) ([]state.Version, error) {
	st := b.State()
	events, err := b.Past().Select(history.Query{Which: func(e *history.Event) bool { return e.Version != nil }})
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Unavailable, "cannot read the history of this node: %v", err)
	}
	known := map[int64]state.Version{}
	for _, e := range events {
		known[e.Version.Version] = *e.Version
	}
	for _, v := range st.Versions {
		known[v.Version] = v
	}
	delete(known, st.Config.Version)
	out := make([]state.Version, 0, len(known))
	for _, v := range known {
		out = append(out, v)
	}
	slices.SortFunc(out, func(a, b state.Version) int { return int(a.Version - b.Version) })
	return out, nil
}
