package daemon

import (
	"context"
	"net"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/store/dns"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

// listenAt opens an address of the coordination block, for names or for etcd's API.
func (d *Daemon) listenAt(address string) (serve func(context.Context), err error) {
	if address, ok := strings.CutPrefix(address, settings.DNSScheme); ok {
		return d.names.Listen(address)
	}
	l, err := net.Listen("tcp", address)
	return func(ctx context.Context) { d.etcd.Serve(ctx, l) }, err
}

// namesCopy is what this node answers names from.
func (d *Daemon) namesCopy() dns.Copy {
	s := d.machine.State()
	c := dns.Copy{State: s, View: d.member.View(), Joined: d.joinedIn(s), CutOff: d.machine.past.CutOff()}
	if d.store.Err() == nil {
		c.Store = d.store.Store()
	}
	return c
}
