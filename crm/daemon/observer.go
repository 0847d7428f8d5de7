package daemon

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/web/signin"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// An observer may stand far away, so it does not get the key of the cluster's authority. One that
// was admitted by an earlier release has the key and keeps it: to delete it would not make it unknown.
// So what a node can do goes by its key, and whom it asks goes by the roles.

const (
	certifyLimit = 5 * time.Second // for one request for certificates
	certifyAgain = 5 * time.Second // after none was answered
)

var errObserverRekey = &api.Error{
	Kind: api.NotApplicable, Message: "an observer cannot sign new keys: run 'crm cluster leave' here, and join again with --observer",
}

// getsAuthority says whether a member of that kind is given the authority's key.
func getsAuthority(witness, observer bool) bool { return !witness && !observer }

// signers are the other members that are up and have the authority's key.
func signers(v core.View) (out []core.MemberView) {
	for _, m := range v.Members {
		if m.ID != v.Self && m.State == core.Up && getsAuthority(m.Witness, m.Observer) {
			out = append(out, m)
		}
	}
	return out
}

// runCertificates signs the observers' certificates for HTTPS, or obtains this node's.
func (s *httpsService) runCertificates(ctx context.Context) {
	if s.id.CanAdmit() {
		s.certifyObservers(ctx)
	} else if s.awaitReplay(ctx) {
		s.keepCertified(ctx)
	}
}

func (s *httpsService) certifyObservers(ctx context.Context) {
	l := s.net.Listener(signin.CertifyProtocol)
	defer context.AfterFunc(ctx, func() { l.Close() })()
	for {
		conn, err := l.Accept()
		if err != nil {
			return // it fails only when it is closed
		}
		if err := exchange(ctx, conn, s.certify); err != nil && ctx.Err() == nil {
			s.Log.Warn("cannot issue HTTPS certificates to a member", "from", conn.RemoteAddr(), "error", err)
		}
	}
}

func (s *httpsService) certify(conn net.Conn) error {
	hash, err := identity.CertHashOf(conn.(*tls.Conn).ConnectionState())
	if err != nil {
		return err
	}
	peer, _ := s.net.PeerByCert(hash)
	if m := s.View().Named(peer.Name); m.ID != peer.ID || !m.Observer {
		return errors.New("the requesting node is not a known observer")
	}
	return s.https.Certify(conn, peer.Name)
}

// keepCertified follows remote-names, and renews certificates long before they expire.
func (s *httpsService) keepCertified(ctx context.Context) {
	for ctx.Err() == nil {
		changed, again := s.Machine.Changed(), time.Hour
		if s.https.NeedsCertificates() {
			again = certifyAgain
			if err := s.obtainCertificates(ctx); err != nil {
				s.Log.Warn("this observer could not obtain HTTPS certificates", "error", err)
				changed = nil // a busy log must not repeat that
			}
		}
		select {
		case <-changed:
		case <-time.After(again):
		case <-ctx.Done():
		}
	}
}

// obtainCertificates asks one signer after the other. It is no error that none is up.
func (s *httpsService) obtainCertificates(ctx context.Context) (failed error) {
	for _, m := range signers(s.View()) {
		conn, err := s.net.Dial(ctx, m.ID, signin.CertifyProtocol)
		if err == nil {
			err = exchange(ctx, conn, func(conn net.Conn) error { return s.https.Obtain(conn) })
		}
		if err == nil || ctx.Err() != nil {
			return nil
		}
		failed = errors.Join(failed, fmt.Errorf("%s: %w", m.Name, err))
	}
	return failed
}

// exchange bounds a conversation, and closes its connection.
func exchange(ctx context.Context, conn net.Conn, talk func(net.Conn) error) error {
	ctx, cancel := context.WithTimeout(ctx, certifyLimit)
	defer cancel()
	context.AfterFunc(ctx, func() { conn.Close() })
	return talk(conn)
}
