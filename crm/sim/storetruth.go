package sim

import (
	"fmt"
	"sort"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

// applications are the clients of the store, and what has really happened to their data.
type applications struct {
	running  []*process
	commands []*command // that run, or may be started
	holders  []*command // that have been started
	watching *kv.Watch
	over     bool // none is started any more
	numbers  int64

	index   uint64    // the highest entry that anybody has applied
	store   *kv.Store // after it
	digests map[uint64]digest
	changes []*kv.Key
	calls   []*call
	moments int64
	written map[string]int64 // when each value has taken effect
	tokens  map[string]int64
	leases  map[int64]*lease

	links   map[string]*link // by address
	speaker map[int64]*link  // by session: the last one to connect
}

// digest is what must be the same in all copies of a store.
type digest struct{ revision, stamps, zxid, bytes, sessions int64 }

// lease is what a client knows of its session, and what is so.
type lease struct {
	ttl     time.Duration
	trusted time.Time // by its answered keepalives
	revoked bool
	stamp   int64
	stamped time.Time
	ended   time.Time
}

func newApplications() applications {
	return applications{
		store: kv.New(), watching: &kv.Watch{}, digests: map[uint64]digest{}, written: map[string]int64{}, tokens: map[string]int64{}, leases: map[int64]*lease{},
		links: map[string]*link{}, speaker: map[int64]*link{},
	}
}

func (a *applications) newNumber() int64 {
	a.numbers++
	return a.numbers
}

func (a *applications) newValue() string { return fmt.Sprint(a.newNumber()) }

// applied looks at a daemon's store after an entry. The first one to apply an entry tells what is true.
func (a *applications) applied(d *daemon, index uint64, before *kv.Store) {
	w, s := d.h.w, d.copy.Store()
	if !w.opts.Clients {
		return
	}
	own := digest{s.Revision, s.Stamps, s.Tree.Zxid, s.Bytes(), int64(s.SessionCount() + s.Tree.SessionCount())}
	if index <= a.index {
		if own != a.digests[index] {
			w.violate("I4", "the store on %s has diverged after log entry %d: got %v, expected %v", d.h.name, index, own, a.digests[index])
		}
		return
	}
	if a.index, a.digests[index], a.store = index, own, s; s == before {
		return
	}
	for _, c := range s.Since(before.Revision + 1) {
		a.changes = append(a.changes, c.Key)
		a.wrote(c.Key.Value)
	}
	w.checkSessions(before, s)
	for _, step := range s.Steps {
		w.checkStep(step)
	}
}

// checkSessions checks I21 and I22.
func (w *world) checkSessions(before, s *kv.Store) {
	a := &w.apps
	for old := range before.Sessions() {
		l, now := a.leases[old.ID], s.Session(old.ID)
		if l.stamp != old.Stamp {
			l.stamp, l.stamped = old.Stamp, w.now
		}
		switch {
		case now == nil && len(s.Attached(old.ID)) > 0:
			w.violate("I21", "session %d has ended, but its keys still exist", old.ID)
		case now == nil && old.Guard != nil: // it was ending, or its node is off
		case l.ended.IsZero() && (now == nil || now.Ending):
			l.ended = w.now
			w.checkLease(old.ID)
		}
	}
	for _, lock := range []string{leasedLock, guardedLock} {
		if queue := s.Queue(lock); len(queue) > 0 {
			if queue[0].CreateRevision < a.tokens[lock] {
				w.violate("I22", "the fencing token of %s decreased from %d to %d", lock, a.tokens[lock], queue[0].CreateRevision)
			}
			a.tokens[lock] = queue[0].CreateRevision
		}
	}
}

// checkLease is due when a session has ended, and when its client has an answer.
func (w *world) checkLease(id int64) {
	switch l := w.apps.leases[id]; {
	case l.ended.IsZero() || l.revoked:
	case l.ended.Before(l.trusted):
		w.violate("I21", "session %d expired %v earlier than its client expected", id, l.trusted.Sub(l.ended))
	case len(w.opts.Faults) == 0 && !w.rolls.disrupted && l.ended.Sub(l.stamped) > l.ttl+2*time.Second:
		w.violate("I21", "session %d with a TTL of %v expires %v after its last keepalive", id, l.ttl, l.ended.Sub(l.stamped))
	}
}

// firstChange is the place of the first one from a revision on.
func (a *applications) firstChange(revision int64) int {
	return sort.Search(len(a.changes), func(i int) bool { return a.changes[i].ModRevision >= revision })
}

// checkNews is I20 for a watch that has come to some change. It returns the place of the next one.
func (w *world) checkNews(news kv.News, next int) int {
	all := w.apps.changes
	for _, e := range news.Events {
		if next == len(all) || e.Kv.ModRevision != all[next].ModRevision || string(e.Kv.Key) != string(all[next].Key) {
			w.violate("I20", "a watch received the event for key %q at revision %d out of order", e.Kv.Key, e.Kv.ModRevision)
			return next
		}
		next++
	}
	if w.stats.Watched += len(news.Events); !news.More && next < len(all) && all[next].ModRevision <= news.Revision {
		w.violate("I20", "a watch missed the event for key %q at revision %d", all[next].Key, all[next].ModRevision)
	}
	return next
}

// checkStep is the log's side of I24 to I28.
func (w *world) checkStep(step znode.Step) {
	a, op, err := &w.apps, step.Op, step.Reply.Err
	switch {
	case op == nil || err == zkwire.SessionExpired || err == zkwire.SessionMoved:
	case op.Kind == znode.Open || op.Kind == znode.Attach:
		a.speaker[op.ID] = a.links[op.From]
	case op.Kind == znode.Write:
		l := a.speaker[op.ID]
		if len(l.writes) == 0 || l.writes[0] != step.Reply.Xid {
			w.violate("I24", "write %d of %s took effect out of order; the pending writes on the client's current connection are %v", step.Reply.Xid, l.client.name, l.writes)
			return
		}
		l.writes = l.writes[1:]
	}
	for _, id := range step.Ended {
		c := a.speaker[id].client
		if l := c.link; c.lives() && c.hello.Session == id && l.connected && !l.broken && w.now.Before(l.last.Add(silenceLimit)) {
			w.violate("I27", "the session of %s expired only %v after the client last heard from %s", c.name, w.now.Sub(l.last), l.d.h.name)
		}
	}
	if len(step.Events) > 0 || len(step.Ended) > 0 {
		w.checkTree(step.Tree)
	}
}

// checkAnswered is due when a node has written to a client.
func (w *world) checkAnswered(l *link) {
	if l.connected && l.client.link == l && l.client.lives() && w.apps.store.Tree.Session(l.client.hello.Session) == nil {
		w.violate("I27", "%s replied to client %s after the client's session had ended", l.d.h.name, l.client.name)
	}
}

func (w *world) checkTree(t *znode.Tree) {
	children := map[string]int32{}
	for n := range t.All() {
		if n.Path != znode.Root {
			children[znode.Parent(n.Path)]++
		}
		if t.Get(znode.Parent(n.Path)) == nil || n.Owner != 0 && t.Session(n.Owner) == nil {
			w.violate("I28", "the znode %s still exists, but its parent or its session does not", n.Path)
		}
	}
	for n := range t.All() {
		if w.apps.wrote(n.Data); n.Stat().NumChildren != children[n.Path] {
			w.violate("I28", "%s has %d children, but reports %d", n.Path, children[n.Path], n.Stat().NumChildren)
		}
	}
}
