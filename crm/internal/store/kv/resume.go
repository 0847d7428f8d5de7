package kv

import (
	"bytes"
	"slices"
)

// A client resumes a watch after its last event, which may have been trimmed from the history long
// ago. The watch can continue if none of its keys changed in the trimmed part. A trimmed put is
// visible in the revision of a key that still exists, so only deletions need a separate record.

// trimmed summarizes the changes that were dropped automatically.
type trimmed struct {
	From      int64          `json:"from"`
	Until     int64          `json:"until"`               // the summary is valid only while this equals Compacted
	Deletions []deletedRange `json:"deletions,omitempty"` // a store shares the array with its successor
}

// deletedRange says that keys from First to Last, cut to deletedNameBytes, may have been deleted up to Revision.
type deletedRange struct {
	First    []byte `json:"first"`
	Last     []byte `json:"last"`
	Revision int64  `json:"revision"`
}

const (
	maxDeletedRanges = 2048
	deletedNameBytes = 128
)

// compactedExplicitly returns the revision of the last compaction by a client, a load or a recovery.
func (s *Store) compactedExplicitly() int64 {
	if s.Trimmed.Until == s.Compacted {
		return s.Trimmed.From
	}
	return s.Compacted
}

// summarizeBefore records the changes that are about to be trimmed.
func (s *Store) summarizeBefore(revision int64) {
	t := &s.Trimmed
	if t.Until != s.Compacted {
		*t = trimmed{From: s.Compacted}
	}
	t.Until = revision
	for _, c := range s.past {
		if c.Key.ModRevision >= revision {
			break
		}
		if c.Key.Version != 0 {
			continue
		}
		name := c.Key.Key
		if len(name) > deletedNameBytes {
			name = bytes.Clone(name[:deletedNameBytes])
		}
		if t.Deletions = append(t.Deletions, deletedRange{name, name, c.Key.ModRevision}); len(t.Deletions) >= maxDeletedRanges {
			t.Deletions = condense(t.Deletions)
		}
	}
}

// condense covers the same keys with about half as many ranges. It joins the neighbours with the
// longest common prefixes, which usually belong to the same application.
func condense(ranges []deletedRange) []deletedRange {
	ranges = slices.Clone(ranges)
	slices.SortFunc(ranges, func(a, b deletedRange) int { return bytes.Compare(a.First, b.First) })
	for prefix := deletedNameBytes; len(ranges) > maxDeletedRanges/2; prefix-- {
		joined := ranges[:1]
		for _, r := range ranges[1:] {
			last := &joined[len(joined)-1]
			if bytes.Compare(cutTo(r.First, prefix), last.Last) > 0 {
				joined = append(joined, r)
				continue
			}
			if last.Revision = max(last.Revision, r.Revision); bytes.Compare(r.Last, last.Last) > 0 {
				last.Last = r.Last
			}
		}
		ranges = joined
	}
	return ranges
}

func cutTo(name []byte, length int) []byte { return name[:min(len(name), length)] }

func (t trimmed) mayHaveDeleted(span Span, from int64) bool {
	return slices.ContainsFunc(t.Deletions, func(r deletedRange) bool {
		return r.Revision >= from && bytes.Compare(cutTo(span.Key, deletedNameBytes), r.Last) <= 0 && (bytes.Compare(r.First, span.Key) <= 0 || span.Has(r.First))
	})
}

// FarBehind reports whether a watch that starts at a revision should first call [Store.Resume].
func (s *Store) FarBehind(from int64) bool {
	return from > 0 && (from < s.Compacted || len(s.Since(from)) > newsChanges)
}

// Resume returns the revision to which a watch can skip. If the watch may have missed a change, or
// starts before an explicit compaction, the result is from. The call may scan the span and the history.
//
// Invariant: no key of the span changed at or after from and before the returned revision.
func (s *Store) Resume(span Span, from int64) int64 {
	if from < s.compactedExplicitly() || from > s.Revision {
		return from
	}
	var changed, survived bool // survived: the only key of the span existed throughout the trimmed part
	missed := func(k *Key) bool {
		survived = survived || len(span.End) == 0 && k.ModRevision < from
		return k.ModRevision >= from && k.ModRevision < s.Compacted
	}
	for k := range s.Keys(span) {
		if changed = changed || k.ModRevision >= from; missed(k) {
			return from
		}
	}
	next, past := s.Revision+1, s.Since(from)
	for i := len(past) - 1; i >= 0 && !survived; i-- {
		switch c := &past[i]; {
		case !changed && c.puts > 0: // a put in the span would have left a newer key or a later deletion
			i -= c.puts - 1
		case span.Has(c.Key.Key):
			if changed, next = true, c.Key.ModRevision; c.Prev != nil && missed(c.Prev) {
				return from
			}
		}
	}
	if from < s.Compacted && !survived && s.Trimmed.mayHaveDeleted(span, from) {
		return from
	}
	return next
}
