package kv

import (
	"cmp"
	"fmt"
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A lock is a queue of keys, as etcd's clients make it: NAME/SESSION for each session that wants
// it. The oldest key holds it, and its create revision is the fencing token.
//
// Invariant: the key of a guarded session goes only with the session, and that ends only by
// [Op.Gone] or when [Cluster.Off] says so. No time and no client frees a guarded lock.

// Guard says which processes hold a lock, or wait for it.
type Guard struct {
	Lock   string `json:"lock"`
	Node   string `json:"node"`
	Boot   uint64 `json:"boot"`
	Holder string `json:"holder"` // for people; the value of its key
	Client Client `json:"client,omitzero"`
}

// Client is the process that has asked for a guarded lock, and starts the command. The log keeps
// it, so a restarted daemon needs no records of its own.
type Client struct {
	PID    int    `json:"pid"`
	Born   uint64 `json:"born"`  // in clock ticks since the boot
	Asked  uint64 `json:"asked"` // the same; older children are not the command's
	User   int    `json:"user"`
	Within uint64 `json:"within,omitempty"` // its tag, which may be that of another lock's command
}

// LockKey is the key by which a session waits for a lock.
func LockKey(lock string, session int64) []byte { return fmt.Appendf(nil, "%s/%x", lock, session) }

// Queue lists the keys of a lock: first that of its holder, then those that wait.
func (s *Store) Queue(lock string) []*Key {
	return slices.SortedStableFunc(s.Keys(Prefix(lock+"/")), func(a, b *Key) int { return cmp.Compare(a.CreateRevision, b.CreateRevision) })
}

// enqueue puts a new guarded session at the end of its lock's queue. The quota does not apply,
// so that no application can block a lock; the number of sessions bounds these keys.
func (s *Store) enqueue(session *Session, at int64, c Cluster) error {
	g := session.Guard
	key := LockKey(g.Lock, session.ID)
	switch {
	case g.Lock == "" || len(key) > MaxKey || len(g.Holder) > MaxKey:
		return status.Errorf(codes.InvalidArgument, "a lock name must have 1 to %d bytes", MaxKey-len(LockKey("", 1<<62)))
	case !c.Member(g.Node, g.Boot): // the entry that would free the lock may lie behind us
		return status.Errorf(codes.Unavailable, "node %s is not currently a member of the cluster", g.Node)
	case s.Get(key) != nil:
		return rpctypes.ErrGRPCLeaseExist
	}
	s.Revision++
	s.record(&Key{Key: key, Value: []byte(g.Holder), Lease: session.ID, CreateRevision: s.Revision, ModRevision: s.Revision, Version: 1}, at)
	return nil
}

func (s *Store) guarded(id int64) bool {
	if id == 0 {
		return false
	}
	session := s.Session(id)
	return session != nil && session.Guard != nil
}

func (s *Store) gone(id, at int64) error {
	if !s.guarded(id) {
		return rpctypes.ErrGRPCLeaseNotFound
	}
	s.end(s.Session(id), at)
	return nil
}
