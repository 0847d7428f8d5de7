package zookeeper

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"sync"
	"time"
)

// TLS knows this node's certificate, and those of its clients.
type TLS interface {
	// ClientTLS configures a handshake.
	ClientTLS(*tls.ClientHelloInfo) (*tls.Config, error)
	// Holder is the name to which a certificate was issued, or says why it does not count now.
	Holder(context.Context, *x509.Certificate) (string, error)
}

// recheckEvery is how soon a connection ends when its certificate is revoked, or expires.
const recheckEvery = time.Second

// secure shakes hands, and reports whether the client may go on.
func (c *conn) secure(work *sync.WaitGroup) bool {
	stream := tls.Server(c.socket, &tls.Config{GetConfigForClient: c.TLS.ClientTLS})
	err := stream.HandshakeContext(c.life)
	shown := stream.ConnectionState().PeerCertificates
	var name string
	if err == nil && len(shown) == 0 {
		err = errors.New("the client presented no certificate")
	} else if err == nil {
		name, err = c.TLS.Holder(c.life, shown[0])
	}
	if err != nil {
		c.refuseCertificate(err)
		return false
	}
	c.stream = stream
	c.do(func(time.Time) { c.c.Certify(name) })
	work.Go(func() {
		for tick := time.Tick(recheckEvery); c.life.Err() == nil; {
			select {
			case <-tick:
				if _, err := c.TLS.Holder(c.life, shown[0]); err != nil {
					c.refuseCertificate(err)
				}
			case <-c.life.Done():
			}
		}
	})
	return true
}

func (c *conn) refuseCertificate(err error) {
	c.do(func(time.Time) {
		c.note(c.c, "the tls-port needs TLS with a certificate from 'crm access issue'", "error", err)
		c.core.Close(c.c, "")
	})
}
