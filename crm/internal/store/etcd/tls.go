package etcd

import (
	"context"
	"crypto/tls"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/store/tlsfiles"
)

func (s *Server) tlsFiles() tlsfiles.Content {
	return s.files.Get(s.store.Settings().EtcdPorts().Files())
}

// CertificateFaults reports the files of the TLS port that are unusable or expire soon.
func (s *Server) CertificateFaults(now time.Time) fault.List { return s.tlsFiles().Faults(now, "etcd") }

// handshake secures a connection to the TLS port, and sets its caller.
func (s *Server) handshake(ctx context.Context, c *connection) (conn *tls.Conn, offersHTTP1 bool, err error) {
	config := &tls.Config{
		MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"}, ClientAuth: tls.RequestClientCert, SessionTicketsDisabled: true,
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			c.serverName, offersHTTP1 = strings.ToLower(hello.ServerName), slices.Contains(hello.SupportedProtos, "http/1.1")
			return s.tlsFiles().ServerCertificate(hello, s.Authority)
		},
		VerifyConnection: func(state tls.ConnectionState) (err error) {
			c.peer = tlsfiles.NewPeer(state.PeerCertificates, s.Authority)
			if c.caller, c.certified, err = s.identifyPeer(ctx, c); err != nil {
				s.Audit.Refused(c.caller.author(""), "connection to etcd's tls-port", err.Error())
			}
			return err
		},
	}
	conn = tls.Server(c, config)
	err = conn.HandshakeContext(ctx)
	return conn, offersHTTP1, err
}

// identifyPeer checks a connection's client certificate. Without a client CA, only the cluster's own certificates count.
func (s *Server) identifyPeer(ctx context.Context, c *connection) (caller Caller, certified bool, err error) {
	if c.peer.Issued {
		holder, err := s.Authority.Holder(ctx, c.peer.Chain[0])
		caller = Caller{Name: holder.Name, Remote: true, Address: c.caller.Address}
		if err == nil {
			caller.Client, err = holder.Keys()
		}
		return caller, err == nil, err
	}
	caller = Caller{Public: true, Address: c.caller.Address}
	files := s.tlsFiles()
	if files.ClientCAFile == "" {
		return caller, false, nil
	}
	if err := c.peer.Verify(files); err != nil {
		return caller, false, err
	}
	caller.CommonName = c.peer.Chain[0].Subject.CommonName
	return caller, true, nil
}

// withCredential lets the requests of a connection notice the revocation of the cluster's certificate.
func (s *Server) withCredential(ctx context.Context, c *connection) context.Context {
	if c.peer == nil || !c.peer.Issued {
		return ctx
	}
	return WithRecheck(ctx, func() bool {
		caller, _, err := s.identifyPeer(ctx, c)
		return err == nil && caller == c.caller
	})
}
