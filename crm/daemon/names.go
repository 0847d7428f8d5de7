package daemon

import "github.com/holdfast-ha/holdfast/crm/internal/store/dns"

// namesCopy is what this node answers names from.
func (s *storeService) namesCopy() dns.Copy {
	st := s.machine.State()
	c := dns.Copy{State: st, View: s.view(), Joined: s.joinedIn(st), CutOff: s.machine.past.CutOff()}
	if s.store.Err() == nil {
		c.Store = s.store.Store()
	}
	return c
}
