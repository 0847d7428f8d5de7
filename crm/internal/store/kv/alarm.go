package kv

import (
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

// maxAlarms limits the alarms that clients can raise, since they choose the member IDs.
const maxAlarms = 256

// Alarm raises or clears etcd's NOSPACE alarm for a member.
type Alarm struct {
	Member uint64 `json:"member,omitempty"`
	Raise  bool   `json:"raise,omitempty"`
}

// shortage describes the last write that the store's quota refused.
type shortage struct {
	Bytes int64  `json:"bytes"`
	Quota int64  `json:"quota"`
	Space string `json:"space,omitempty"`
}

// Full reports whether the quota has refused a write that would still not fit. A space's own quota does not count.
func (s *Store) Full(c *settings.Coordination) bool {
	return s.Shortage.Bytes > 0 && c.Whole().Quota <= s.Shortage.Quota
}

// RaisedAlarms returns the members for which a client has raised the NOSPACE alarm.
func (s *Store) RaisedAlarms() []uint64 {
	if s.Alarms == nil {
		return nil
	}
	return slices.Clone(*s.Alarms)
}

// admitGrowth checks a transaction against the alarms and quotas, and records a shortage.
func (s *Store) admitGrowth(g growth) error {
	if g.whole > 0 && s.Alarms != nil {
		return rpctypes.ErrGRPCNoSpace
	}
	if s.room(g) == nil && s.withinShares(g) {
		return nil
	}
	refused := shortage{Bytes: g.whole, Quota: s.spaces.Whole().Quota}
	for i, space := range s.spaces.Spaces {
		if more := g.inSpace[i]; more > 0 && space.Quota > 0 && s.within[i]+more > space.Quota {
			return rpctypes.ErrGRPCNoSpace
		} else if more > 0 {
			refused.Space = space.Prefix
		}
	}
	s.Shortage = refused
	return rpctypes.ErrGRPCNoSpace // clients recognize this error by its text
}

// reviewShortage forgets a shortage that is over, or that members of an older release would not have recorded.
func (s *Store) reviewShortage(c Cluster) {
	if s.Shortage == (shortage{}) {
		return
	}
	var g growth
	g.add(s, []byte(s.Shortage.Space), s.Shortage.Bytes)
	if c.Format() < settings.ExtendedFormat || s.room(g) == nil && s.withinShares(g) {
		s.Shortage = shortage{}
	}
}

func (s *Store) setAlarm(a Alarm) error {
	members := slices.DeleteFunc(s.RaisedAlarms(), func(id uint64) bool { return id == a.Member })
	switch {
	case !a.Raise:
		s.Shortage = shortage{}
	case len(members) >= maxAlarms:
		return rpctypes.ErrGRPCRequestTooManyRequests
	default:
		members = append(members, a.Member)
	}
	if s.Alarms = nil; len(members) > 0 {
		s.Alarms = &members
	}
	return nil
}
