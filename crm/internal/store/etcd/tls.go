package etcd

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"slices"
	"strings"
)

// Authority is the cluster's own CA.
type Authority interface {
	// ClientTLS returns a configuration that contains the cluster's server certificate for a handshake.
	ClientTLS(*tls.ClientHelloInfo) (*tls.Config, error)
	// Issued reports whether the cluster issued a client certificate, which may since have been revoked.
	Issued(*x509.Certificate) bool
	// Caller returns the holder of such a certificate, or an error if the certificate is no longer valid.
	Caller(context.Context, *x509.Certificate) (Caller, error)
}

// handshake secures a connection to the TLS port, and sets its caller.
func (s *Server) handshake(ctx context.Context, c *connection) (conn *tls.Conn, offersHTTP1 bool, err error) {
	config := &tls.Config{
		MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"}, ClientAuth: tls.RequestClientCert, SessionTicketsDisabled: true,
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			c.serverName, offersHTTP1 = strings.ToLower(hello.ServerName), slices.Contains(hello.SupportedProtos, "http/1.1")
			return s.serverCertificate(hello)
		},
		VerifyConnection: func(state tls.ConnectionState) (err error) {
			c.chain = state.PeerCertificates
			c.issued = len(c.chain) > 0 && s.Authority != nil && s.Authority.Issued(c.chain[0])
			c.caller, c.certified, err = s.identifyPeer(ctx, c)
			return err
		},
	}
	conn = tls.Server(c, config)
	err = conn.HandshakeContext(ctx)
	return conn, offersHTTP1, err
}

func (s *Server) serverCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	switch files := s.tlsFiles(); {
	case files.pair != nil:
		return files.pair, nil
	case files.pairErr != nil:
		return nil, files.pairErr
	case s.Authority == nil:
		return nil, errors.New("this node has no certificate for TLS")
	}
	config, err := s.Authority.ClientTLS(hello)
	if err != nil {
		return nil, err
	}
	return &config.Certificates[0], nil
}

// identifyPeer checks a connection's client certificate. The cluster's own certificates come first, so that their
// revocation applies even if client-ca-file includes the cluster's CA. Without a client CA, other certificates are ignored.
func (s *Server) identifyPeer(ctx context.Context, c *connection) (caller Caller, certified bool, err error) {
	if c.issued {
		caller, err = s.Authority.Caller(ctx, c.chain[0])
		caller.Address = c.caller.Address
		return caller, err == nil, err
	}
	caller = Caller{Public: true, Address: c.caller.Address}
	switch files := s.tlsFiles(); {
	case files.caFile == "":
		return caller, false, nil
	case files.clientCAs == nil:
		return caller, false, files.caErr
	case len(c.chain) == 0:
		return caller, false, errors.New("the client presented no certificate, but client-ca-file is set")
	case files.clientCAs != c.clientCAs:
		options := x509.VerifyOptions{Roots: files.clientCAs, Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
		for _, intermediate := range c.chain[1:] {
			options.Intermediates.AddCert(intermediate)
		}
		if _, err := c.chain[0].Verify(options); err != nil {
			return caller, false, err
		}
		c.clientCAs = files.clientCAs
	}
	caller.CommonName = c.chain[0].Subject.CommonName
	return caller, true, nil
}
