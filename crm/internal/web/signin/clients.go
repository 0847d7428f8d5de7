package signin

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/store/etcd"
)

// ClientTLS configures a handshake at a port for applications, whose libraries may know only TLS 1.2.
func (s *Server) ClientTLS(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	cert, err := s.serverCertificate(hello)
	return &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{cert}, ClientAuth: tls.RequireAnyClientCert, SessionTicketsDisabled: true}, err
}

// Holder is the name to which a certificate was issued, or says why it does not count now.
func (s *Server) Holder(ctx context.Context, cert *x509.Certificate) (string, error) {
	_, name, err := s.PersonOf(ctx, cert)
	return name, err
}

// PersonOf is like [Server.Holder], and also returns the holder's roles.
func (s *Server) PersonOf(ctx context.Context, cert *x509.Certificate) (p api.Person, name string, err error) {
	c, err := s.byCertificate(ctx, cert)
	if err != nil {
		return p, "", err
	}
	return c.person, c.credential.Who, nil
}

// Issued reports whether the cluster issued a certificate, regardless of whether it is still valid.
func (s *Server) Issued(cert *x509.Certificate) bool {
	_, known := s.cfg.Cluster.State().Certificates[api.KeyHash(cert.RawSubjectPublicKeyInfo)]
	issuer := s.issuer()
	return known || issuer != nil && cert.CheckSignatureFrom(issuer) == nil
}

// etcdHosts are the additional hosts at which etcd clients reach a node, if tls-port uses the cluster's certificate.
func (s *Server) etcdHosts(node string) []string {
	e := s.cfg.Cluster.State().Config.Cluster.Coordination.EtcdPorts()
	if e.TLSPort == 0 || e.CertFile != "" {
		return nil
	}
	return slices.DeleteFunc(append([]string{strings.ToLower(node), e.Advertised(node)}, e.Addresses...), func(host string) bool {
		// Clients reject a CA whose name constraints are not valid host names.
		return slices.Contains(strings.Split(host, "."), "") || strings.Contains(host, "_") || net.ParseIP(host).IsUnspecified()
	})
}

// serveByVersion accepts TLS 1.2 only for etcd's API, because some etcd clients lack TLS 1.3.
func (s *Server) serveByVersion(w http.ResponseWriter, r *http.Request) {
	if r.TLS != nil && r.TLS.Version < tls.VersionTLS13 && !etcd.Wants(r) {
		http.Error(w, "the cluster's API and dashboard require TLS 1.3", http.StatusForbidden)
		return
	}
	s.ServeHTTP(w, r)
}
