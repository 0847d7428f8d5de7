package tlsfiles

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"

	"github.com/holdfast-ha/holdfast/crm/internal/access/ports"
)

// Authority is the cluster's own CA.
type Authority interface {
	// ServerCertificate returns the cluster's server certificate for a handshake.
	ServerCertificate(*tls.ClientHelloInfo) (tls.Certificate, error)
	// Issued reports whether the cluster issued a client certificate, which may since have been revoked.
	Issued(*x509.Certificate) bool
	// Holder returns the holder of such a certificate, or an error if the certificate is no longer valid.
	Holder(context.Context, *x509.Certificate) (ports.Holder, error)
}

// ServerCertificate returns the configured certificate, or else the cluster's. The authority may be nil.
func (f Content) ServerCertificate(hello *tls.ClientHelloInfo, own Authority) (*tls.Certificate, error) {
	switch {
	case f.Pair != nil:
		return f.Pair, nil
	case f.pairErr != nil:
		return nil, f.pairErr
	case own == nil:
		return nil, errors.New("this node has no certificate for TLS")
	}
	cert, err := own.ServerCertificate(hello)
	return &cert, err
}

// Peer is the certificate chain that a client has presented. The chain may be empty.
type Peer struct {
	Chain []*x509.Certificate
	// Issued is set for the cluster's own certificates. The authority must judge these, so that their revocation
	// applies even if client-ca-file includes the cluster's CA.
	Issued bool

	verifiedBy *x509.CertPool
}

// NewPeer classifies a chain. The authority may be nil.
func NewPeer(chain []*x509.Certificate, own Authority) *Peer {
	return &Peer{Chain: chain, Issued: len(chain) > 0 && own != nil && own.Issued(chain[0])}
}

// Verify checks the chain against the client CA. Repeating the check costs nothing until that file changes.
func (p *Peer) Verify(f Content) error {
	switch {
	case f.clientCAs == nil:
		return f.caErr
	case len(p.Chain) == 0:
		return errors.New("the client presented no certificate, but client-ca-file is set")
	case f.clientCAs == p.verifiedBy:
		return nil
	}
	options := x509.VerifyOptions{Roots: f.clientCAs, Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
	for _, intermediate := range p.Chain[1:] {
		options.Intermediates.AddCert(intermediate)
	}
	_, err := p.Chain[0].Verify(options)
	if err == nil {
		p.verifiedBy = f.clientCAs
	}
	return err
}
