package daemon

import "github.com/holdfast-ha/holdfast/crm/internal/store/dns"

// namesCopy is what this node answers names from.
func (d *Daemon) namesCopy() dns.Copy {
	s := d.machine.State()
	c := dns.Copy{State: s, View: d.member.View(), Joined: d.joinedIn(s), CutOff: d.machine.past.CutOff()}
	if d.store.Err() == nil {
		c.Store = d.store.Store()
	}
	return c
}
