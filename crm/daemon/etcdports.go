package daemon

import (
	"context"
	"crypto/x509"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/store/etcd"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/web/signin"
)

// certificateCheckInterval is how often the files of the etcd block are checked for faults.
const certificateCheckInterval = 5 * time.Second

// listenForEtcd opens a port of the etcd block.
func (s *storeService) listenForEtcd(e settings.Endpoint) (serve func(context.Context), err error) {
	if e.Service == settings.EtcdTLS && s.https == nil && s.store.Settings().EtcdPorts().CertFile == "" {
		return nil, errors.New("this node has no certificate for TLS")
	}
	l, err := listenFloating(e.Address)
	return func(ctx context.Context) { s.etcd.ServePort(ctx, l, e.Service) }, err
}

// checkCertificates reports unusable and expiring files of the etcd block, even if no client connects.
func (s *storeService) checkCertificates(ctx context.Context) {
	for ctx.Err() == nil {
		changed := s.machine.changes.wait()
		if found := s.etcd.CertificateFaults(time.Now()); !slices.Equal(found, s.certificates.list()) {
			s.certificates.Store(&found)
			s.publishFaults(ctx)
		}
		var again <-chan time.Time
		if s.store.Settings().EtcdPorts().TLSPort != 0 {
			again = time.After(certificateCheckInterval)
		}
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
		}
	}
}

// etcdAuthority gives the cluster's certificates the same permissions at tls-port as at the cluster's port.
type etcdAuthority struct {
	*signin.Server
	api *api.Server
}

// Caller implements [etcd.Authority].
func (a etcdAuthority) Caller(ctx context.Context, cert *x509.Certificate) (etcd.Caller, error) {
	person, name, err := a.PersonOf(ctx, cert)
	if err == nil && a.api.RightsOf(person).Has(api.RoleAll) {
		name = ""
	}
	return etcd.Caller{Client: name, Remote: true}, err
}
