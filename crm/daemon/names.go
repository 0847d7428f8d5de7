package daemon

import "github.com/holdfast-ha/holdfast/crm/internal/store/dns"

// namesCopy is what this node answers names from.
func (s *storeService) namesCopy() dns.Copy {
	st := s.Machine.State()
	c := dns.Copy{State: st, View: s.View(), Joined: s.JoinedIn(st), CutOff: s.past.CutOff()}
	if s.store.Err() == nil {
		c.Store = s.store.Store()
	}
	return c
}
