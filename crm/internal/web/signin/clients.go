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

// PersonOf returns the holder of a certificate and the name to which it was issued, or an error if it is not valid now.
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
