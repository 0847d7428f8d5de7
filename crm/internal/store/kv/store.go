package kv

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/tidwall/btree/v2"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/holdfast-ha/holdfast/crm/internal/store/auth"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

// Key is one version of a key. It never changes, and answers share it.
type Key = mvccpb.KeyValue

// Store is the keys and sessions after some entry of the log.
type Store struct {
	head
	Tree  *znode.Tree
	Steps []znode.Step // by which the tree has come from that of the store before

	keys     *btree.Table[*Key]
	attached *btree.Table[*Key] // those with a session, by session and key
	sessions *btree.Table[*Session]
	past     changes // oldest first; a store shares the array with its successor
	dropped  int64   // bytes that this array still holds before its start
	loading  loading

	bytes  int64                  // of all keys, see Size
	spaces *settings.Coordination // by which within is counted
	within []int64                // bytes in each of its spaces

	extended   bool         // the entry being applied has at least settings.ExtendedFormat
	guards     int64        // number of guarded sessions
	leases     share.Ledger // the other sessions
	ownsLeases bool         // leases is not shared with the previous store
}

// head is the numbers of a store.
type head struct {
	Ceiling Ceiling `json:"ceiling,omitzero"`

	Revision  int64 `json:"revision"`
	Compacted int64 `json:"compacted"` // the oldest revision that can be read or watched
	Era       int   `json:"era,omitempty"`
	Stamps    int64 `json:"stamps,omitempty"` // grants and keepalives so far
	InUse     bool  `json:"in-use,omitempty"` // a batch has been applied

	AuthState *auth.State `json:"auth,omitempty"` // see Store.Auth
	Trimmed   trimmed     `json:"trimmed,omitzero"`
	Shortage  shortage    `json:"shortage,omitzero"`
	Alarms    *[]uint64   `json:"alarms,omitempty"` // see RaisedAlarms
}

// New is the store of a cluster in which no application has written.
func New() *Store {
	return &Store{
		head:     head{Revision: 1, Compacted: -1},
		Tree:     znode.New(),
		keys:     btree.NewTableOptions(btree.TableOptions[*Key]{Compare: byKey}),
		sessions: btree.NewTableOptions(btree.TableOptions[*Session]{Compare: byID}),
		attached: btree.NewTableOptions(btree.TableOptions[*Key]{Compare: byLease}),
		spaces:   &settings.Coordination{},
	}
}

func byKey(a, b *Key) int    { return bytes.Compare(a.Key, b.Key) }
func byLease(a, b *Key) int  { return cmp.Or(cmp.Compare(a.Lease, b.Lease), byKey(a, b)) }
func byID(a, b *Session) int { return cmp.Compare(a.ID, b.ID) }

// successor is a copy that may be changed until it is handed out.
func (s *Store) successor() *Store {
	next := *s
	next.keys, next.attached, next.sessions, next.within = s.keys.Clone(), s.attached.Clone(), s.sessions.Clone(), slices.Clone(s.within)
	next.Steps, next.ownsLeases = nil, false
	return &next
}

// Get returns a key, or nil.
func (s *Store) Get(key []byte) *Key { return s.keys.Get(&Key{Key: key}) }

// Len is the number of keys.
func (s *Store) Len() int { return s.keys.Len() }

// Keys yields the keys of a span in their order.
func (s *Store) Keys(span Span) func(yield func(*Key) bool) {
	return func(yield func(*Key) bool) {
		s.keys.Ascend(&Key{Key: span.Key})(func(k *Key) bool { return span.Has(k.Key) && yield(k) })
	}
}

// set puts a version in place, or with version 0 deletes the key. It returns the version before.
func (s *Store) set(k *Key) (prev *Key) {
	if k.Version == 0 {
		prev, _ = s.keys.Delete(k)
	} else {
		prev, _ = s.keys.Set(k)
	}
	if prev.GetLease() != 0 {
		s.attached.Delete(prev)
	}
	if k.Lease != 0 {
		s.attached.Set(k)
	}
	growth := Size(k) - Size(prev)
	s.bytes += growth
	if i := s.spaces.SpaceOf(k.Key); i >= 0 {
		s.within[i] += growth
	}
	return prev
}

// Span is a set of keys as etcd's requests name it: Key alone if End is empty, all from Key on if
// End is one zero byte, and otherwise those from Key up to but without End.
type Span struct{ Key, End []byte }

// Prefix is the span of the keys that begin with a text. The empty one has all keys.
func Prefix(prefix string) Span {
	end := []byte(prefix)
	for len(end) > 0 && end[len(end)-1] == 0xff {
		end = end[:len(end)-1]
	}
	if len(end) == 0 {
		return Span{[]byte(max(prefix, "\x00")), []byte{0}}
	}
	end[len(end)-1]++
	return Span{[]byte(prefix), end}
}

func (s Span) open() bool { return len(s.End) == 1 && s.End[0] == 0 }

// Has says whether a key is in the span.
func (s Span) Has(key []byte) bool {
	if len(s.End) == 0 {
		return bytes.Equal(key, s.Key)
	}
	return bytes.Compare(key, s.Key) >= 0 && (s.open() || bytes.Compare(key, s.End) < 0)
}

// Covers says whether all keys of another span are in this one.
func (s Span) Covers(o Span) bool {
	return s.Has(o.Key) && (len(o.End) == 0 || s.open() || !o.open() && bytes.Compare(o.End, s.End) <= 0)
}
