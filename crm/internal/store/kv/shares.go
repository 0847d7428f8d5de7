package kv

import (
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
)

// sharesQuota reports whether package share's rule applies to the quota.
func (s *Store) sharesQuota() bool { return s.extended && s.spaces.HasTenants() }

// roomFor returns the bytes by which a holder without its own quota may grow.
func (s *Store) roomFor(kind share.Kind, held int64) int64 {
	u := share.Usage{Holder: share.Holder{Kind: kind}, Held: held, Total: s.Bytes(), Limit: s.spaces.Whole().Quota}
	if !s.sharesQuota() {
		return u.Limit - u.Total
	}
	return u.Allowed() - held
}

// withinShares reports whether each holder that grows stays within its share of the quota.
func (s *Store) withinShares(g growth) bool {
	if g.whole <= 0 || !s.sharesQuota() {
		return true
	}
	outside, moreOutside := s.bytes, g.whole
	for i, held := range s.within {
		more := g.inSpace[i]
		if more > 0 && s.spaces.Spaces[i].Quota == 0 && more > s.roomFor(share.Space, held) {
			return false
		}
		outside, moreOutside = outside-held, moreOutside-more
	}
	return moreOutside <= 0 || moreOutside <= s.roomFor(share.OtherKeys, outside)
}

// QuotaUsage returns the largest holder of bytes among those without their own quota.
func (s *Store) QuotaUsage(c *settings.Coordination) share.Usage {
	var all share.Ledger
	outside := s.bytes
	for _, space := range c.Spaces {
		held := s.Used(space.Prefix)
		if outside -= held; space.Quota == 0 {
			all.Add(share.Holder{Kind: share.Space, Name: space.Prefix}, held)
		}
	}
	all.Add(share.Holder{Kind: share.OtherKeys}, outside)
	all.Add(share.Holder{Kind: share.ZooKeeper}, s.Tree.Bytes())
	u := all.Largest(c.Whole().Quota)
	u.Total = s.Bytes()
	return u
}

// LeaseUsage returns the largest holder of leases. Guarded sessions are not included.
func (s *Store) LeaseUsage(c *settings.Coordination) share.Usage {
	return s.leases.Largest(c.LeaseLimit())
}

// holder also covers sessions that were granted before the log recorded holders.
func (s *Session) holder() share.Holder {
	switch {
	case s.Holder.Kind != share.Cluster:
		return s.Holder
	case s.Client != "":
		return share.Holder{Kind: share.Certificate, Name: s.Client}
	}
	return share.Holder{Kind: share.Anonymous}
}

// countSession accounts for a new session (n = 1) or a deleted one (n = -1).
func (s *Store) countSession(session *Session, n int64) {
	if session.Guard != nil {
		s.guards += n
		return
	}
	if !s.ownsLeases {
		s.leases, s.ownsLeases = s.leases.Clone(), true
	}
	s.leases.Add(session.holder(), n)
}
