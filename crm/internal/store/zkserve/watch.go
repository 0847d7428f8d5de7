package zkserve

import (
	"math/bits"

	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

// kinds are the watches that one connection has on one path.
type kinds uint8

const (
	onData kinds = 1 << iota
	onChildren
	persistent
	recursive
	anyWatch kinds = 1<<iota - 1
)

// How requests name the kinds: reads by their type, addWatch by its mode, checkWatches and removeWatches by theirs.
var (
	setByRead = map[zkwire.Type]kinds{zkwire.Exists: onData, zkwire.GetData: onData, zkwire.GetChildren: onChildren, zkwire.GetChildren2: onChildren}
	added     = map[int32]kinds{0: persistent, 1: recursive}
	sought    = map[int32]kinds{1: onChildren, 2: onData, 3: anyWatch, 4: persistent, 5: recursive}
)

// hear says which watches on a znode's own path an event concerns.
var hear = [...]kinds{
	zkwire.Created:         onData | persistent | recursive,
	zkwire.Deleted:         anyWatch,
	zkwire.DataChanged:     onData | persistent | recursive,
	zkwire.ChildrenChanged: onChildren | persistent,
}

// watches are those of one node. They belong to connections, and never enter the log.
type watches struct {
	byPath     map[string]map[*Conn]kinds
	count      int
	weight     share.Ledger // the same, with a long path counting several times
	recursives int
}

func (w *watches) set(c *Conn, path string, now kinds) {
	before := w.byPath[path][c]
	more := bits.OnesCount8(uint8(now)) - bits.OnesCount8(uint8(before))
	w.count += more
	w.weight.Add(c.holder(), int64(more*(1+len(path)/256)))
	w.recursives += bits.OnesCount8(uint8(now&recursive)) - bits.OnesCount8(uint8(before&recursive))
	if now == 0 {
		delete(c.watches, path)
		if delete(w.byPath[path], c); len(w.byPath[path]) == 0 {
			delete(w.byPath, path)
		}
		return
	}
	if w.byPath[path] == nil {
		w.byPath[path] = map[*Conn]kinds{}
	}
	if c.watches == nil {
		c.watches = map[string]bool{}
	}
	w.byPath[path][c], c.watches[path] = now, true
}

func (w *watches) remove(c *Conn, path string, k kinds) { w.set(c, path, w.byPath[path][c]&^k) }

// watch reports whether there was room.
func (s *Server) watch(c *Conn, path string, k kinds) bool {
	has := s.watches.byPath[path][c]
	if has&k == 0 && !s.watches.weight.Of(c.holder(), MaxWatches).Fits(1) {
		s.Note(c, "a watch was refused, because the client's address has used its share of this node's limit of 250,000 watches")
		return false
	}
	s.watches.set(c, path, has|k)
	return true
}

func (s *Server) addWatch(c *Conn, r *zkwire.Request) zkwire.Code {
	switch k := added[r.Mode]; {
	case k == 0:
		return zkwire.MarshallingError
	case !s.watch(c, r.Path, k):
		return zkwire.SystemError
	}
	return zkwire.OK
}

// findWatches answers checkWatches and removeWatches.
func (s *Server) findWatches(c *Conn, r *zkwire.Request) zkwire.Code {
	k := sought[r.Mode]
	switch {
	case k == 0:
		return zkwire.MarshallingError
	case s.watches.byPath[r.Path][c]&k == 0:
		return zkwire.NoWatcher
	case r.Type == zkwire.RemoveWatches:
		s.watches.remove(c, r.Path, k)
	}
	return zkwire.OK
}

// fire tells each connection that watches, once. One that may not read the znode loses its one-shot watch in silence.
func (s *Server) fire(e znode.Event) {
	if s.watches.count == 0 {
		return
	}
	hearers := map[*Conn]bool{}
	for c, has := range s.watches.byPath[e.Path] {
		if has&hear[e.Type] != 0 {
			hearers[c] = true
			s.watches.remove(c, e.Path, hear[e.Type]&(onData|onChildren))
		}
	}
	for path := e.Path; path != znode.Root && s.watches.recursives > 0 && e.Type != zkwire.ChildrenChanged; {
		path = znode.Parent(path)
		for c, has := range s.watches.byPath[path] {
			if has&recursive != 0 {
				hearers[c] = true
			}
		}
	}
	for c := range hearers {
		if c.who.May(zkwire.MayRead, e.ACL) {
			s.notify(c, e.Type, e.Path, s.tree.Zxid)
		}
	}
	s.evict()
}

func (s *Server) notify(c *Conn, what zkwire.Event, path string, zxid int64) {
	before := len(c.out)
	s.send(c, &zkwire.Reply{Xid: zkwire.EventXid, Zxid: zxid, Type: zkwire.Notification, Event: what, Path: path})
	if c.eventBytes += len(c.out) - before; c.eventBytes > maxEventBytes {
		s.Close(c, "the client has left 16 MiB of events unread")
	}
}

// resume sets the watches of an earlier connection. A one-shot watch that has missed something fires instead.
// Clients do not look at the reply, so a watch that finds no room closes the connection.
func (s *Server) resume(c *Conn, w *zkwire.Watches) {
	each := func(paths []string, k kinds, missed func(*znode.Node) zkwire.Event) {
		for i := 0; i < len(paths) && c.phase == serving; i++ {
			if what := missed(s.tree.Get(paths[i])); what != 0 {
				s.notify(c, what, paths[i], -1)
			} else if !s.watch(c, paths[i], k) {
				s.Close(c, "")
			}
		}
	}
	since := func(what zkwire.Event, zxid func(*znode.Node) int64) func(*znode.Node) zkwire.Event {
		return func(n *znode.Node) zkwire.Event {
			switch {
			case n == nil:
				return zkwire.Deleted
			case zxid(n) > w.Seen:
				return what
			}
			return 0
		}
	}
	each(w.Data, onData, since(zkwire.DataChanged, func(n *znode.Node) int64 { return n.Mzxid }))
	each(w.Exist, onData, func(n *znode.Node) zkwire.Event {
		if n == nil {
			return 0
		}
		return zkwire.Created
	})
	each(w.Children, onChildren, since(zkwire.ChildrenChanged, func(n *znode.Node) int64 { return n.Pzxid }))
	never := func(*znode.Node) zkwire.Event { return 0 }
	each(w.Persistent, persistent, never)
	each(w.Recursive, recursive, never)
}
