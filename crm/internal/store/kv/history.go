package kv

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"sort"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// Change is one write of one key.
type Change struct {
	Key  *Key // the new version; that of a deletion has only the name and ModRevision
	Prev *Key // nil if the key is new
	At   int64

	total int64 // memory that all changes up to this one have kept from being freed
	puts  int   // length of the run of puts that ends with this change; 0 for a deletion
}

// In log format 9, the history keeps this much, and up to a quarter of the quota.
const (
	keepTime    = 10 * time.Minute
	keepChanges = 100_000
)

// record writes a version and notes it in the history.
func (s *Store) record(k *Key, at int64) (prev *Key) {
	prev = s.set(k)
	s.remember(Change{Key: k, Prev: prev, At: at})
	return prev
}

func (s *Store) remember(c Change) {
	c.total = Size(c.Prev) + keyCost/4
	if n := len(s.past); n > 0 {
		c.total, c.puts = c.total+s.past[n-1].total, s.past[n-1].puts
	}
	if c.puts++; c.Key.Version == 0 {
		c.puts = 0
	}
	s.past = append(s.past, c)
}

// Since returns the changes from a revision on. They are complete if that is not below Compacted.
func (s *Store) Since(revision int64) []Change {
	return s.past[sort.Search(len(s.past), func(i int) bool { return s.past[i].Key.ModRevision >= revision }):]
}

// trim drops the history up to the last revision that is beyond a limit. That one stays, so that
// the store can still be read as it was when the oldest wanted change came.
// The current batch begins at revision unseen. It is kept, because no watch could read it yet.
func (s *Store) trim(now, unseen int64) {
	n, limits := len(s.past), s.historyLimits()
	wanted := sort.Search(n, func(i int) bool {
		size := s.past[n-1].total - s.past[i].total + int64(n-1-i)*limits.overhead
		return n-i <= limits.changes && size <= limits.bytes && now-s.past[i].At <= limits.age
	})
	if wanted == 0 {
		return
	}
	oldest := s.past[wanted-1].Key.ModRevision
	if oldest < s.past[n-1].Key.ModRevision && changes(s.Since(oldest)).bytes() > limits.bytes+limits.excess { // a vast deletion
		oldest++
	}
	if s.extended {
		oldest = max(s.Compacted, min(oldest, unseen))
		s.summarizeBefore(oldest)
	}
	s.dropBefore(oldest)
}

type historyLimits struct {
	changes  int
	age      int64 // milliseconds
	bytes    int64
	overhead int64 // bytes added for each change, for deletion markers and the array's spare capacity
	excess   int64 // bytes by which the oldest revision may exceed the limit
}

// historyLimits gives the history a quarter of the quota, plus the part of the quota that is unused.
func (s *Store) historyLimits() historyLimits {
	quota := s.spaces.Whole().Quota
	if !s.extended {
		return historyLimits{changes: keepChanges, age: keepTime.Milliseconds(), bytes: quota / 4, excess: quota/4 + 2*MaxRequest}
	}
	return historyLimits{
		changes: math.MaxInt, age: cmp.Or(1000*s.spaces.History, math.MaxInt64),
		bytes: quota/4 + max(0, quota-s.Bytes()-s.loading.Bytes), overhead: keyCost / 2, excess: 2 * int64(s.spaces.RequestLimit()),
	}
}

func (s *Store) dropBefore(revision int64) {
	kept := s.Since(revision)
	s.dropped += s.past[:len(s.past)-len(kept)].bytes()
	// The array holds on to what is cut off its front, until it is replaced.
	if s.dropped > s.spaces.Whole().Quota/16 {
		kept, s.dropped = append(make([]Change, 0, len(kept)+len(kept)/8), kept...), 0
	}
	s.past, s.Compacted = kept, revision
}

// changes are a part of the history.
type changes []Change

func (c changes) bytes() int64 {
	if len(c) == 0 {
		return 0
	}
	return c[len(c)-1].total - c[0].total + Size(c[0].Prev)
}

func (s *Store) compact(revision int64) error {
	switch {
	case revision <= s.compactedExplicitly():
		return rpctypes.ErrGRPCCompacted
	case revision > s.Revision:
		return rpctypes.ErrGRPCFutureRev
	case revision < s.Compacted: // already trimmed, which the client cannot know
		s.Trimmed.From = revision
	default:
		s.Trimmed = trimmed{}
		s.dropBefore(revision)
	}
	return nil
}

// keysAt yields the keys of a span as they were at a revision that the history reaches: the
// present ones, with all later changes undone.
func (s *Store) keysAt(span Span, revision int64) func(yield func(*Key) bool) {
	if len(span.End) == 0 {
		if k := s.Get(span.Key); k != nil && k.ModRevision <= revision {
			return s.Keys(span)
		}
	}
	var undone []*Key
	for _, c := range s.Since(revision + 1) {
		if c.Prev != nil && c.Prev.ModRevision <= revision && span.Has(c.Prev.Key) { // the key's first change after the revision
			if undone = append(undone, c.Prev); len(span.End) == 0 {
				break
			}
		}
	}
	slices.SortFunc(undone, func(a, b *Key) int { return bytes.Compare(a.Key, b.Key) })
	return func(yield func(*Key) bool) {
		for k := range s.Keys(span) {
			for ; len(undone) > 0 && bytes.Compare(undone[0].Key, k.Key) <= 0; undone = undone[1:] {
				if !yield(undone[0]) {
					return
				}
			}
			if k.ModRevision <= revision && !yield(k) {
				return
			}
		}
		slices.Values(undone)(yield)
	}
}
