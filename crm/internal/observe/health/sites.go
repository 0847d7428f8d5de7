package health

import (
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// describeSites adds the latest observation of the sites. Without quorum, nothing keeps it current.
func (b *builder) describeSites(node backend.Backend) {
	link := backend.ServicesOf(node).Sites
	if link == nil || b.state.SiteTicket() == "" || !b.cluster.Quorum {
		return
	}
	if last := link.Last(); last != nil {
		b.out.Sites = new(*last)
		b.out.Sites.Local.Record, b.out.Sites.Local.Revision = b.state.SiteRecord()
	}
}

// sites finds a broken link, a missing or second primary site and a standby site that falls behind.
func (b *builder) sites() {
	s := b.out.Sites
	if s == nil {
		return
	}
	switch me, other := s.Local, s.Other; {
	case s.Error != "":
		b.warn(protocol.Unreachable, "cannot query site %s: %s", other.Name, s.Error)
		if me.Role != protocol.Primary && me.Role != protocol.Standby {
			b.critical(protocol.NoPrimary, "this site is %s, and promotes nothing until site %s answers: if that site is off, run 'crm site takeover'", me.Role, other.Name)
		}
	case (me.Promoted || me.Serving) && (other.Promoted || other.Serving):
		b.critical(protocol.TwoPrimaries, "both site %s and site %s accept writes: stop the clients of one, and see 'crm explain %s'", me.Name, other.Name, protocol.TwoPrimaries)
	case me.Role != protocol.Primary && other.Role != protocol.Primary:
		b.critical(protocol.NoPrimary, "site %s is %s and site %s is %s: if this persists, run 'crm site takeover' at the site with the current data", me.Name, me.Role, other.Name, other.Role)
	default:
		for _, name := range mapkeys.Sorted(me.Databases) {
			if lag := s.Lag(name); lag == nil {
				b.warn(protocol.NotReplicating, "the standby site is not streaming %s from a primary: see 'crm status' at both sites", name).about(name, "")
			} else if lag.Seconds > 60 {
				b.warn(protocol.NotReplicating, "%s lags by %s at the standby site", name, lag).about(name, "")
			}
		}
	}
}
