package daemon

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/access/grant"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/store/dns"
	"github.com/holdfast-ha/holdfast/crm/internal/store/etcd"
	"github.com/holdfast-ha/holdfast/crm/internal/store/lock"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkserve"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zookeeper"
	"github.com/holdfast-ha/holdfast/crm/internal/web/signin"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// storeService serves the store over the etcd, ZooKeeper and DNS protocols, and maintains the disk reserve.
type storeService struct {
	local.Node
	past          *history.Store
	stateDir      string
	secret        secretReader
	copy          *replica.Copy
	store         *replica.Service
	locks         *lock.Keeper
	awaitReplay   func(context.Context) bool
	publishFaults func(context.Context)

	etcd     *etcd.Server
	zk       *zookeeper.Server
	names    *dns.Server
	https    *signin.Server // set before run, and nil if this node does not serve HTTPS
	unserved foundFaults    // addresses that cannot be opened
	diskFull foundFaults

	certificates foundFaults // of the TLS ports
}

// newServers creates the protocol servers, which do not listen until run is called.
func (s *storeService) newServers() {
	s.etcd, s.names = etcd.NewServer(s.store), dns.NewServer(s.namesCopy)
	s.etcd.Names, s.etcd.Log = s.names, s.Log.Named("etcd")
	s.zk = zookeeper.NewServer(s.store, s.Name, s.View().Boot, s.Log.Named("zookeeper"))
	s.zk.Secret = s.secret
}

// run serves applications at the addresses of the coordination block.
func (s *storeService) run(ctx context.Context) {
	var servers sync.WaitGroup
	defer servers.Wait()
	servers.Go(func() { s.store.Run(ctx) })
	s.awaitReplay(ctx)
	_ = s.store.CatchUp(ctx) // a broken copy says so to each client
	servers.Go(func() { s.locks.Run(ctx) })
	servers.Go(func() { s.etcd.SampleMembers(ctx) })
	servers.Go(func() { s.etcd.RunTokens(ctx) })
	endpoints := func() []settings.Endpoint {
		return s.store.Settings().Endpoints(lists.Map(s.View().Named(s.Name).Addresses, func(link string) netip.Addr { return netip.MustParseAddrPort(link).Addr() }))
	}
	listen := func(e settings.Endpoint) (func(context.Context), error) {
		_ = s.store.CatchUp(ctx) // a new member gets the settings from a snapshot whose store is still being loaded
		return s.listenAt(e)
	}
	keepListening(ctx, s.Machine, endpoints, listen, func(failed []unopened[settings.Endpoint]) {
		s.unserved.Store(new(fault.List(lists.Map(failed, s.notListening))))
	})
}

// listenAt opens an address of the coordination block.
func (s *storeService) listenAt(e settings.Endpoint) (serve func(context.Context), err error) {
	port := zookeeper.Port{Local: e.Service == settings.ZooKeeperLocal, TLS: e.Service == settings.ZooKeeperTLS}
	switch {
	case e.Service == settings.EtcdPlain || e.Service == settings.EtcdTLS:
		return s.listenForEtcd(e)
	case e.Service == settings.DNS:
		return s.names.Listen(e.Address)
	case port.TLS && s.https == nil && s.store.Settings().ZooKeeperTLS().CertFile == "":
		return nil, errors.New("this node has no certificate for TLS")
	}
	l, err := net.Listen("tcp", e.Address)
	if e.Service == settings.Etcd {
		return func(ctx context.Context) { s.etcd.Serve(ctx, l) }, err
	}
	return func(ctx context.Context) { s.zk.Serve(ctx, l, port) }, err
}

// Locks are the guarded locks of this node, for the API.
func (d *Daemon) Locks() backend.Locks { return d.locks }

// notListening is the fault for an address that can not be opened. It is logged when it is new.
func (s *storeService) notListening(u unopened[settings.Endpoint]) fault.Fault {
	if u.first {
		s.Log.Error("the store cannot serve applications", "error", u.err)
	}
	return fault.Fault{Code: fault.StoreUnserved, Object: u.at.Address, Text: fmt.Sprintf("the store cannot listen for client connections (%v): free that address, or configure a different address", u.err)}
}

// ZooKeeper has the figures of this node's clients, for the API.
func (s *storeService) ZooKeeper() zkserve.Stats { return s.zk.Stats() }

// EtcdUsage implements backend.Etcd.
func (s *storeService) EtcdUsage() (loopback, network, buffers share.Usage) { return s.etcd.Usage() }

// faults say why applications get no answer on this node, or cannot write.
func (s *storeService) faults() (out fault.List) {
	if cause := s.copy.Cause(); cause != nil {
		out = fault.List{{Code: fault.StoreBroken, Text: "its copy of the store is broken and cannot serve applications: " + plain.Line(cause.Error(), 90)}}
	}
	return slices.Concat(out, s.unserved.list(), s.diskFull.list())
}

// Store is the applications' store, for the API.
func (d *Daemon) Store() *replica.Service { return d.store }

// withStore answers etcd's API beside the pages, on the control socket and the cluster's port.
func (s *storeService) withStore(server *api.Server, pages http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !etcd.Wants(r) {
			pages.ServeHTTP(w, r)
			return
		}
		if etcd.IsProbe(r) {
			s.etcd.Probe(w, r)
			return
		}
		source, _ := netip.ParseAddrPort(r.RemoteAddr) // the control socket has none
		p, known := api.PersonOf(r.Context())
		if !known {
			etcd.Refuse(w, r, status.Error(codes.Unauthenticated, "present a client certificate created with 'crm access issue'"))
			return
		}
		holder := grant.Holder(p, server.RightsOf(p), "")
		if c := api.CredentialOf(r.Context()); c.Certificate != "" {
			holder.Certificate = c.Who
		}
		tenant, err := holder.Keys()
		if err != nil {
			server.Refused(p.Name, "etcd request "+r.URL.EscapedPath(), err.Error())
			etcd.Refuse(w, r, status.Error(codes.PermissionDenied, err.Error()))
			return
		}
		s.etcd.Answer(w, r, etcd.Caller{Name: p.Name, Client: tenant, Remote: r.TLS != nil, Address: source.Addr()})
	})
}
