package signin

import (
	"context"
	"crypto/tls"
	"crypto/x509"
)

// ClientTLS configures a handshake at a port for applications, whose libraries may know only TLS 1.2.
func (s *Server) ClientTLS(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	cert, err := s.serverCertificate(hello)
	return &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{cert}, ClientAuth: tls.RequireAnyClientCert, SessionTicketsDisabled: true}, err
}

// Holder is the name to which a certificate was issued, or says why it does not count now.
func (s *Server) Holder(ctx context.Context, cert *x509.Certificate) (string, error) {
	c, err := s.byCertificate(ctx, cert)
	if err != nil {
		return "", err
	}
	return c.credential.Who, nil
}
