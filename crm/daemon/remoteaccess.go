package daemon

import (
	"context"
	"errors"
	"net/netip"
	"path/filepath"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/internal/web/dashboard"
	"github.com/holdfast-ha/holdfast/crm/internal/web/signin"
	"github.com/holdfast-ha/holdfast/membership/identity"
	"github.com/holdfast-ha/holdfast/membership/wire"
)

// servePeople serves the pages on the control socket, and pages and API by HTTPS.
func (d *Daemon) servePeople(ctx context.Context, server *api.Server) (closePages func()) {
	pages := dashboard.New(dashboard.Config{API: server, Store: d.store, Log: d.log.Named("dashboard")})
	beside := d.coordination.withStore(server, pages)
	server.Pages(beside)
	d.coordination.etcd.Audit, d.coordination.zk.Audit = server.Audit(), server.Audit()
	var err error
	d.https, err = signin.New(signin.Config{
		Identity: d.id, Cluster: httpsCluster{d}, SiteDir: filepath.Join(d.cfg.StateDir, "https"), Log: d.log.Named("https"),
		API: server.Handler(), Pages: beside, Problem: dashboard.SignInProblem,
		Refused: server.Refused, MakersFile: filepath.Join(d.cfg.StateDir, "sessions.json"),
		ObtainedFile: filepath.Join(d.cfg.StateDir, "observer-certificates.json"),
	})
	if err != nil {
		d.log.Warn("remote access over HTTPS is unavailable on this node", "reason", err)
		return pages.Close
	}
	authority := storeAuthority{d.https, server}
	d.coordination.https, d.coordination.etcd.Authority, d.coordination.zk.Authority = d.https, authority, authority
	d.telemetry.Expiries = d.https.Expiries
	access := &httpsService{Node: d.local(), https: d.https, id: d.id, net: d.net, awaitReplay: d.awaitReplay}
	d.work.Go(func() { d.https.Run(ctx) })
	d.work.Go(func() { access.runRemoteAccess(ctx) })
	d.work.Go(func() { access.runCertificates(ctx) })
	return pages.Close
}

// Issuer makes links, tokens and client certificates for the API.
func (d *Daemon) Issuer() (api.Issuer, error) {
	if d.https == nil {
		return nil, errors.New("remote access over HTTPS is unavailable on this node; see its log for the reason")
	}
	return d.https, nil
}

// httpsCluster tells the HTTPS server whose signatures count.
type httpsCluster struct{ *Daemon }

// IsNode excludes witnesses, which may use no route themselves.
func (c httpsCluster) IsNode(certHash []byte) bool {
	peer, ok := c.net.PeerByCert(certHash)
	m := c.member.View().Named(peer.Name)
	return ok && m.ID == peer.ID && !m.Witness
}

// httpsService accepts remote users and provides the certificates of observers.
type httpsService struct {
	local.Node
	https       *signin.Server
	id          *identity.Identity
	net         *wire.Net
	awaitReplay func(context.Context) bool
}

// runRemoteAccess follows remote-access and remote-names.
func (s *httpsService) runRemoteAccess(ctx context.Context) {
	visitors := &wire.Visitors{TLS: s.https.TLS, Serve: s.https.Serve}
	defer s.net.HandleVisitors(nil)
	if !s.awaitReplay(ctx) { // an earlier state may lack a revocation
		return
	}
	follow := func() []netip.AddrPort {
		cluster := s.Machine.State().Config.Cluster
		if cluster.NoRemoteAccess {
			s.net.HandleVisitors(nil)
			return nil
		}
		s.net.HandleVisitors(visitors)
		return s.furtherAddresses(cluster.RemoteNames)
	}
	listen := func(a netip.AddrPort) (func(context.Context), error) {
		l, err := s.net.ListenForVisitors(a)
		return func(ctx context.Context) {
			<-ctx.Done()
			_ = l.Close() // the Net may have closed it
		}, err
	}
	keepListening(ctx, s.Machine, follow, listen, func(failed []unopened[netip.AddrPort]) {
		for _, u := range failed {
			if u.first {
				s.Log.Error("cannot listen on an address in remote-names", "error", u.err)
			}
		}
	})
}

// awaitReplay waits until this node has applied what its own disk holds. It is false if ctx or the membership ends first.
func (d *Daemon) awaitReplay(ctx context.Context) bool {
	for !d.member.Replayed() || d.machine.State().Repairs.Held != nil {
		select {
		case <-time.After(10 * time.Millisecond):
		case <-d.member.Done():
			return false
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// furtherAddresses are the addresses among remote-names that are no member's link, with this node's port.
func (s *httpsService) furtherAddresses(names []string) (out []netip.AddrPort) {
	for _, name := range names {
		if a, err := netip.ParseAddr(name); err == nil {
			out = append(out, netip.AddrPortFrom(a, netip.MustParseAddrPort(s.net.Addresses()[0]).Port()))
		}
	}
	return slices.DeleteFunc(out, func(a netip.AddrPort) bool {
		for _, m := range s.View().Members {
			if slices.Contains(m.Addresses, a.String()) {
				return true
			}
		}
		return false
	})
}

// RefusalsFile is where this node keeps the requests that it has refused.
func (d *Daemon) RefusalsFile() string { return filepath.Join(d.cfg.StateDir, "refusals.json") }

// Refusals asks another member for the requests that it has refused.
func (d *Daemon) Refusals(ctx context.Context, node string) ([]api.Refusal, error) {
	return local.Ask(d.peer, node, func(c *api.Client) ([]api.Refusal, error) { return c.Refusals(ctx) })
}
