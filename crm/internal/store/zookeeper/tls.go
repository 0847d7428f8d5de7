package zookeeper

import (
	"context"
	"crypto/tls"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/access/ports"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/store/tlsfiles"
)

// recheckEvery is how soon a connection ends when its certificate expires, or is no longer signed by the client CA.
const recheckEvery = time.Second

func (s *Server) tlsFiles() tlsfiles.Content {
	return s.files.Get(s.store.Settings().ZooKeeperTLS().TLSFiles)
}

// CertificateFaults reports the files of the TLS port that are unusable or expire soon.
func (s *Server) CertificateFaults(now time.Time) fault.List {
	return s.tlsFiles().Faults(now, "zookeeper")
}

// secure shakes hands, and reports whether the client may go on.
func (c *conn) secure(work *sync.WaitGroup) bool {
	stream := tls.Server(c.socket, &tls.Config{
		MinVersion: tls.VersionTLS12, ClientAuth: tls.RequestClientCert, SessionTicketsDisabled: true,
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			return c.tlsFiles().ServerCertificate(hello, c.Authority)
		},
	})
	err := stream.HandshakeContext(c.life)
	if err == nil {
		c.peer = tlsfiles.NewPeer(stream.ConnectionState().PeerCertificates, c.Authority)
		c.subject, err = c.identify(c.life, c.tlsFiles())
	}
	files := c.tlsFiles()
	c.do(func(time.Time) {
		if err != nil {
			c.refuseCertificate(err)
			return
		}
		if c.secured[c] = true; c.subject != "" {
			c.c.Certify(c.subject)
		}
		c.recheck(files) // a revocation may have arrived after the first check
	})
	c.stream = stream
	work.Go(func() {
		defer c.do(func(time.Time) { delete(c.secured, c) })
		for tick := time.Tick(recheckEvery); c.life.Err() == nil; {
			select {
			case <-tick:
				files := c.tlsFiles()
				c.do(func(time.Time) { c.recheck(files) })
			case <-c.life.Done():
			}
		}
	})
	return c.life.Err() == nil
}

// identify returns the client's name in ACLs, or "" if the client is admitted without a certificate.
func (c *conn) identify(ctx context.Context, files tlsfiles.Content) (subject string, err error) {
	in := c.store.Settings()
	var holder ports.Holder
	switch optional := in.ZooKeeperTLS().Anonymous; {
	case c.peer.Issued:
		holder, err = c.Authority.Holder(ctx, c.peer.Chain[0])
		subject = "CN=" + holder.Certificate
	case optional && (len(c.peer.Chain) == 0 || files.ClientCAFile == ""):
		return "", nil
	case files.ClientCAFile == "":
		return "", errors.New("the client presented no certificate from 'crm access issue', and client-ca-file is not set")
	default:
		if err = c.peer.Verify(files); err == nil {
			holder.Certificate, subject = c.peer.Chain[0].Subject.CommonName, distinguishedName(c.peer.Chain[0])
			if holder.Certificate == "" || slices.Contains(in.ZooKeeperTLS().Clients, subject) {
				holder.Certificate = subject
			}
		}
	}
	if err == nil {
		err = holder.Znodes(in)
	}
	return subject, err
}

// recheck closes a connection that would now be refused or get another name. It runs under the lock, so it must not wait.
func (c *conn) recheck(files tlsfiles.Content) {
	atOnce, cancel := context.WithCancel(context.Background())
	cancel()
	if subject, err := c.identify(atOnce, files); err != nil {
		c.refuseCertificate(err)
	} else if subject != c.subject {
		c.core.Close(c.c, "the TLS settings have changed the client's identity")
	}
}

func (c *conn) refuseCertificate(err error) {
	if c.c.Closed() {
		return
	}
	if c.peer != nil {
		c.Audit.Refused(c.c.Author(), "connection to ZooKeeper's tls-port", err.Error())
	}
	c.note(c.c, "the tls-port requires TLS and a permitted certificate", "error", err)
	c.core.Close(c.c, "")
}
