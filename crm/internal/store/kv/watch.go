package kv

import (
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/pkg/v3/adt"

	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
)

// Watch is a cursor on the history. Nothing is queued for it, so one that is never read costs
// nothing, and ends when the history has left it behind.
type Watch struct {
	Span                Span
	From                int64 // the first revision that it has not seen; 0 is the next one
	Previous            bool  // events carry the version before
	NoPuts, NoDeletions bool
	Wake                func() // called when [Watches.Next] has news for it
	Holder              share.Holder

	idle bool // nothing from From on matches, up to the revision of Watches
}

// Watches are those of one node. A change costs time only for the watches that it concerns.
type Watches struct {
	store  *Store
	bySpan adt.IntervalTree // of map[*Watch]bool
	count  int
	held   *share.Ledger
}

// NewWatches begins at a store.
func NewWatches(s *Store) *Watches {
	return &Watches{store: s, bySpan: adt.NewIntervalTree(), held: &share.Ledger{}}
}

// Len is the number of watches.
func (ws *Watches) Len() int { return ws.count }

// Held returns the weight of the watches by holder.
func (ws *Watches) Held() *share.Ledger { return ws.held }

// Weight returns the amount that a watch counts towards the limit. Each KiB of its keys counts as another watch.
func (w *Watch) Weight() int64 { return int64(1 + (len(w.Span.Key)+len(w.Span.End))>>10) }

func (s Span) interval() adt.Interval {
	switch {
	case len(s.End) == 0:
		return adt.NewStringAffinePoint(string(s.Key))
	case s.open():
		return adt.NewStringAffineInterval(string(s.Key), "")
	}
	return adt.NewStringAffineInterval(string(s.Key), string(s.End))
}

// Add begins a watch on a span that is not empty, and returns the present revision. The caller
// then asks Next once.
func (ws *Watches) Add(w *Watch) int64 {
	if w.From == 0 {
		w.From = ws.store.Revision + 1
	}
	if same := ws.bySpan.Find(w.Span.interval()); same != nil {
		same.Val.(map[*Watch]bool)[w] = true
	} else {
		ws.bySpan.Insert(w.Span.interval(), map[*Watch]bool{w: true})
	}
	ws.count++
	ws.held.Add(w.Holder, w.Weight())
	return ws.store.Revision
}

// Remove ends a watch that was added.
func (ws *Watches) Remove(w *Watch) {
	same := ws.bySpan.Find(w.Span.interval()).Val.(map[*Watch]bool)
	if delete(same, w); len(same) == 0 {
		ws.bySpan.Delete(w.Span.interval())
	}
	ws.count--
	ws.held.Add(w.Holder, -w.Weight())
}

// Advance goes on to a later store, and wakes the watches for which that may have news.
func (ws *Watches) Advance(s *Store) {
	from := ws.store.Revision + 1
	revoked := s.Auth().Epoch != ws.store.Auth().Epoch // each watch's permission must be checked again
	if ws.store = s; ws.count == 0 {
		return
	}
	woken := map[*adt.IntervalValue]bool{}
	wake := func(same *adt.IntervalValue) bool {
		if !woken[same] {
			woken[same] = true
			for w := range same.Val.(map[*Watch]bool) {
				if w.idle {
					w.idle, w.From = false, max(w.From, from)
					w.Wake()
				}
			}
		}
		return true
	}
	if revoked || from < s.Compacted { // after a snapshot or a leap, nobody knows what has changed
		ws.bySpan.Visit(Prefix("").interval(), wake)
		return
	}
	for _, c := range s.Since(from) {
		ws.bySpan.Visit(Span{Key: c.Key.Key}.interval(), wake)
	}
}

// News is what a watch gets at one time.
type News struct {
	Events    []*mvccpb.Event
	Revision  int64 // of the store
	More      bool  // there may be later events already; ask again
	Compacted int64 // if not 0, the watch has ended: the history begins at this revision
}

// How much Next does at one time, unless one revision is more.
const (
	newsBytes   = 1 << 20
	newsChanges = 4096
)

// Next returns the events that a watch has not seen.
//
// Invariant: a watch gets every matching change from its start on, once, in order, and those of one
// revision together. Otherwise it ends.
func (ws *Watches) Next(w *Watch) News {
	s := ws.store
	news := News{Revision: s.Revision}
	switch {
	case w.idle:
		return news
	case w.From < s.Compacted:
		news.Compacted = s.Compacted
		return news
	}
	var bytes int64
	for i, c := range s.Since(w.From) {
		if c.Key.ModRevision >= w.From && (bytes >= newsBytes || i >= newsChanges) {
			news.More = true
			return news
		}
		w.From = c.Key.ModRevision + 1
		if e := w.event(c); e != nil {
			news.Events, bytes = append(news.Events, e), bytes+Size(e.Kv)+Size(e.PrevKv)
		}
	}
	w.idle = true
	return news
}

func (w *Watch) event(c Change) *mvccpb.Event {
	deleted := c.Key.Version == 0
	if !w.Span.Has(c.Key.Key) || deleted && w.NoDeletions || !deleted && w.NoPuts {
		return nil
	}
	e := &mvccpb.Event{Kv: c.Key}
	if deleted {
		e.Type = mvccpb.Event_DELETE
	}
	if w.Previous {
		e.PrevKv = c.Prev
	}
	return e
}
