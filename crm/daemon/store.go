package daemon

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/store/etcd"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
)

// runStore serves applications at the addresses of the coordination block. If one is in use, it keeps trying.
func (d *Daemon) runStore(ctx context.Context) {
	var servers sync.WaitGroup
	defer servers.Wait()
	servers.Go(func() { d.store.Run(ctx) })
	d.awaitReplay(ctx)
	_ = d.store.CatchUp(ctx) // a broken copy says so to each client
	servers.Go(func() { d.locks.Run(ctx) })
	open := map[string]context.CancelFunc{}
	for ctx.Err() == nil {
		changed, want := d.machine.changes.wait(), d.store.Settings().Addresses()
		for address, end := range open {
			if !slices.Contains(want, address) {
				end()
				delete(open, address)
			}
		}
		var again <-chan time.Time
		var failed fault.List
		for _, address := range want {
			if open[address] != nil {
				continue
			}
			serve, err := d.listenAt(address)
			if err != nil {
				failed, again = append(failed, d.notListening(address, err)), time.After(listenAgain)
				continue
			}
			life, end := context.WithCancel(ctx)
			open[address] = end
			servers.Go(func() { serve(life) })
		}
		d.unserved.Store(&failed)
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
		}
	}
}

// Locks are the guarded locks of this node, for the API.
func (d *Daemon) Locks() backend.Locks { return d.locks }

// notListening is the fault for an address that can not be opened. It is logged when it is new.
func (d *Daemon) notListening(address string, err error) fault.Fault {
	if !slices.Contains(d.unserved.list().Objects(), address) {
		d.log.Error("applications get no answer", "error", err)
	}
	return fault.Fault{Code: fault.StoreUnserved, Object: address, Text: fmt.Sprintf("the store does not answer applications (%v): free that address, or configure another one", err)}
}

// storeFaults say why applications get no answer on this node.
func (d *Daemon) storeFaults() fault.List {
	if d.machine.store.Err() == nil {
		return d.unserved.list()
	}
	return append(fault.List{{Code: fault.StoreBroken, Text: "its copy of the store is broken and answers no application: the daemon's log says why"}}, d.unserved.list()...)
}

// Store is the applications' store, for the API.
func (d *Daemon) Store() *replica.Service { return d.store }

// withStore answers etcd's API beside the pages, on the control socket and the cluster's port. Keys
// may hold secrets, so all of them are open only to the role all. Any other certificate gets the
// spaces that name it.
func (d *Daemon) withStore(server *api.Server, pages http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !etcd.Wants(r) {
			pages.ServeHTTP(w, r)
			return
		}
		caller, credential := etcd.Caller{Remote: r.TLS != nil}, api.CredentialOf(r.Context())
		switch p, known := api.PersonOf(r.Context()); {
		case !known:
			etcd.Refuse(w, r, status.Error(codes.Unauthenticated, "show a client certificate of 'crm access issue'"))
			return
		case server.RightsOf(p).Has(api.RoleAll):
		case credential.Certificate != "":
			caller.Client = credential.Who
		default:
			etcd.Refuse(w, r, status.Errorf(codes.PermissionDenied, "the store needs the role all, which %s does not have", p.Name))
			return
		}
		d.etcd.Answer(w, r, caller)
	})
}
