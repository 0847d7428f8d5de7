package kv

import (
	"bytes"
	"maps"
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
}

// The history keeps this much, and up to a quarter of the quota.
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
		c.total += s.past[n-1].total
	}
	s.past = append(s.past, c)
}

// Since returns the changes from a revision on. They are complete if that is not below Compacted.
func (s *Store) Since(revision int64) []Change {
	return s.past[sort.Search(len(s.past), func(i int) bool { return s.past[i].Key.ModRevision >= revision }):]
}

// trim drops the history up to the last revision that is beyond a limit. That one stays, so that
// the store can still be read as it was when the oldest wanted change came.
func (s *Store) trim(now int64) {
	n, most := len(s.past), s.spaces.Whole().Quota/4
	wanted := sort.Search(n, func(i int) bool {
		return n-i <= keepChanges && s.past[n-1].total-s.past[i].total <= most && now-s.past[i].At <= keepTime.Milliseconds()
	})
	if wanted == 0 {
		return
	}
	oldest := s.past[wanted-1].Key.ModRevision
	if oldest < s.past[n-1].Key.ModRevision && changes(s.Since(oldest)).bytes() > 2*most+2*MaxRequest { // a vast deletion
		oldest++
	}
	s.dropBefore(oldest)
}

func (s *Store) dropBefore(revision int64) {
	kept := s.Since(revision)
	s.dropped += s.past[:len(s.past)-len(kept)].bytes()
	// The array holds on to what is cut off its front, until it is replaced.
	if s.dropped > s.spaces.Whole().Quota/16 {
		kept, s.dropped = slices.Clone(kept), 0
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
	case revision <= s.Compacted:
		return rpctypes.ErrGRPCCompacted
	case revision > s.Revision:
		return rpctypes.ErrGRPCFutureRev
	}
	s.dropBefore(revision)
	return nil
}

// keysAt yields the keys of a span as they were at a revision that the history reaches: the
// present ones, with all later changes undone.
func (s *Store) keysAt(span Span, revision int64) func(yield func(*Key) bool) {
	then := map[string]*Key{}
	for _, c := range slices.Backward(s.Since(revision + 1)) {
		if span.Has(c.Key.Key) {
			then[string(c.Key.Key)] = c.Prev
		}
	}
	undone := slices.DeleteFunc(slices.Collect(maps.Values(then)), func(k *Key) bool { return k == nil })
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
