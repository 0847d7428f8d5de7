package kv

import (
	"cmp"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

// Ceiling is an upper bound for the revision and the zxid, which rises with time faster than a store writes.
//
// After a recovery or a restore, a lost copy of the store may have issued lock tokens that this copy has
// never seen. All copies and backups share the ceiling, so continuing at the ceiling gives higher tokens,
// even if another survivor or backup was used in the meantime.
type Ceiling struct {
	Revision int64 `json:"revision"`
	Zxid     int64 `json:"zxid"`
	At       int64 `json:"at"` // when the ceiling had these values, in Unix milliseconds
}

const (
	// ceilingRate is the rise per millisecond. Lua prints numbers with 14 digits, which last for 31 years at this rate.
	ceilingRate = 100
	// headroom is the initial distance to the ceiling. It also replaces the rise if a clock is wrong.
	headroom = 1 << 32
	// earliestCeiling is the start of 2026. It replaces times that are unknown or come from an unset clock.
	earliestCeiling = 1_767_225_600_000
	// legacyRate is the rise per millisecond before the extended format, which counted from 1970.
	legacyRate = 1 << 10
)

func ceilingAbove(revision, zxid, at int64) Ceiling {
	return Ceiling{revision + headroom, zxid + headroom, at}
}

// advance returns the ceiling at a later time.
func (c Ceiling) advance(now int64) Ceiling {
	since := max(c.At, earliestCeiling)
	if now < since {
		return ceilingAbove(c.Revision, c.Zxid, since)
	}
	rise := (now - since) * ceilingRate
	return Ceiling{c.Revision + rise, c.Zxid + rise, now}
}

// startCeiling sets the ceiling with the first batch in the extended format.
func (s *Store) startCeiling(at int64, c Cluster) {
	if s.Ceiling == (Ceiling{}) && c.Format() >= settings.ExtendedFormat {
		s.Ceiling = ceilingAbove(s.Revision, s.Tree.Zxid, at)
	}
}

// raiseCeiling keeps the ceiling, if there is one, above the numbers that a load has brought.
func (s *Store) raiseCeiling(at int64) {
	if s.Ceiling != (Ceiling{}) {
		c := s.Ceiling.advance(max(at, s.Ceiling.At))
		s.Ceiling = Ceiling{max(c.Revision, s.Revision), max(c.Zxid, s.Tree.Zxid), c.At}
	}
}

// leap continues above every revision and zxid that a lost majority may have issued, and closes all watches.
func (s *Store) leap(at int64, c Cluster) {
	to := ceilingAbove(s.Revision, s.Tree.Zxid, 0)
	if c.Format() < settings.ExtendedFormat {
		to.Revision, to.Zxid = max(to.Revision, at*legacyRate), max(to.Zxid, at*legacyRate)
	} else {
		if to = cmp.Or(s.Ceiling, to).advance(at); to.Revision <= s.Revision || to.Zxid <= s.Tree.Zxid { // the clock is behind
			to = ceilingAbove(max(to.Revision, s.Revision), max(to.Zxid, s.Tree.Zxid), to.At)
		}
		s.Ceiling = to
	}
	s.Revision = to.Revision
	s.Compacted, s.past = s.Revision, nil
	s.step(s.Tree.Leap(to.Zxid))
}

// sourceReach returns the highest revision and zxid that the source of a load may have issued by now.
func (s *Store) sourceReach(l *Load, now int64, c Cluster) (revision, zxid int64) {
	from := *l.Finish
	if s.loading.tree != nil {
		zxid = s.loading.tree.Zxid
	}
	switch {
	case c.Format() < settings.ExtendedFormat:
		rise := (now - from.At) * legacyRate
		if now < from.At {
			rise = headroom
		}
		return max(from.Revision+rise, now*legacyRate), max(zxid+rise, now*legacyRate)
	case l.Mode != Replace && l.Ceiling == (Ceiling{}):
		// The writers of an import's source are stopped. ZooKeeper also spends zxids on sessions, so the
		// tree starts the next epoch, which is the upper half of a zxid.
		return from.Revision, zxid | (1<<32 - 1)
	}
	reach := cmp.Or(l.Ceiling, ceilingAbove(from.Revision, zxid, from.At)).advance(now)
	return max(reach.Revision, from.Revision), reach.Zxid
}
