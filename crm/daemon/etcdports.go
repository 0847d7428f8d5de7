package daemon

import (
	"context"
	"crypto/x509"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/access/grant"
	"github.com/holdfast-ha/holdfast/crm/internal/access/ports"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/web/signin"
)

// certificateCheckInterval is how often the TLS files of the store are checked for faults.
const certificateCheckInterval = 5 * time.Second

// listenForEtcd opens a port of the etcd block.
func (s *storeService) listenForEtcd(e settings.Endpoint) (serve func(context.Context), err error) {
	if e.Service == settings.EtcdTLS && s.https == nil && s.store.Settings().EtcdPorts().CertFile == "" {
		return nil, errors.New("this node has no certificate for TLS")
	}
	l, err := listenFloating(e.Address)
	return func(ctx context.Context) { s.etcd.ServePort(ctx, l, e.Service) }, err
}

// checkCertificates reports unusable and expiring TLS files of the store, even if no client connects.
func (s *storeService) checkCertificates(ctx context.Context) {
	for ctx.Err() == nil {
		changed := s.Machine.Changed()
		if found := slices.Concat(s.etcd.CertificateFaults(time.Now()), s.zk.CertificateFaults(time.Now())); !slices.Equal(found, s.certificates.list()) {
			s.certificates.Store(&found)
			s.publishFaults(ctx)
		}
		var again <-chan time.Time
		if in := s.store.Settings(); in.EtcdPorts().TLSPort != 0 || in.ZooKeeperTLS().TLSFiles != (settings.TLSFiles{}) {
			again = time.After(certificateCheckInterval)
		}
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
		}
	}
}

// storeAuthority gives the cluster's certificates the same permissions at the store's ports as at the cluster's port.
type storeAuthority struct {
	*signin.Server
	api *api.Server
}

// Holder implements [tlsfiles.Authority].
func (a storeAuthority) Holder(ctx context.Context, cert *x509.Certificate) (ports.Holder, error) {
	person, name, err := a.PersonOf(ctx, cert)
	return grant.Holder(person, a.api.RightsOf(person), name), err
}
