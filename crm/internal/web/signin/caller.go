package signin

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/store/etcd"
)

// catchUpLimit is how long a node tries to learn of a certificate that another one has just issued.
const catchUpLimit = time.Second

// caller is an authenticated person.
type caller struct {
	person     api.Person
	credential api.Credential
	token      *token // nil for a certificate
}

// refusal says why a credential does not count.
type refusal struct {
	who  string // whom the cluster gave it to; "" if the cluster did not
	text string
}

func (r *refusal) Error() string { return r.text }

func refusef(who, format string, args ...any) error {
	return &refusal{who: who, text: fmt.Sprintf(format, args...)}
}

var errNoCredential = errors.New("sign in first: present a client certificate ('crm access issue') or a bearer token ('crm access token')")

// authenticate looks at the bearer token alone if there is one: such a request may come from
// any site, so what the browser adds by itself must not count. A cookie precedes a certificate,
// because its owner has signed in on purpose.
func (s *Server) authenticate(r *http.Request) (*caller, error) {
	if text, ok := bearer(r); ok {
		return s.bySession(text)
	}
	err := errNoCredential
	if cookie, missing := r.Cookie(s.cookieName()); missing == nil {
		var c *caller
		if c, err = s.bySession(cookie.Value); err == nil {
			return c, nil
		}
	}
	if r.TLS != nil && len(r.TLS.PeerCertificates) > 0 {
		return s.byCertificate(r.Context(), r.TLS.PeerCertificates[0])
	}
	return nil, err
}

// authenticateFresh is like authenticate, but first learns of all revocations that another node has acknowledged.
// The store needs no such round, because it orders each request against the revocations in the log.
func (s *Server) authenticateFresh(r *http.Request) (*caller, error) {
	c, err := s.authenticate(r)
	if err != nil || etcd.Wants(r) && r.Method == http.MethodPost || !s.cfg.Cluster.Cluster().Quorum {
		return c, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), catchUpLimit)
	defer cancel()
	if _ = s.cfg.Cluster.Sync(ctx); !s.stillCounts(c) { // a node that has just lost quorum uses what it knows
		return s.authenticate(r)
	}
	return c, nil
}

func bearer(r *http.Request) (string, bool) {
	scheme, text, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	return strings.TrimSpace(text), strings.EqualFold(scheme, "Bearer")
}

func (s *Server) bySession(text string) (*caller, error) {
	t, err := parseToken(text, sessionToken)
	if err != nil {
		return nil, refusef("", "this session's token %v", err)
	}
	return &caller{person: t.person(), credential: t.credential(), token: t}, s.checkToken(t, "session")
}

// openLink exchanges a link for its session.
func (s *Server) openLink(text string) (*token, error) {
	t, err := parseToken(text, linkToken)
	if err != nil {
		return nil, refusef("", "this link %v: copy all of it, or get a new one with 'crm dashboard'", err)
	}
	if err := s.checkToken(t, "link"); err != nil {
		return nil, err
	}
	if until := time.Unix(t.OpenUntil, 0); !time.Now().Before(until) {
		return nil, refusef(t.Name, "this link expired at %s: get a new one with 'crm dashboard'", when(until))
	}
	return s.countersign(t)
}

// checkToken says why a token does not count now. what is "link" or "session".
func (s *Server) checkToken(t *token, what string) error {
	const again = "get a new link with 'crm dashboard'"
	if t.Cluster != s.cluster {
		return refusef("", "this %s is for another cluster", what)
	}
	for _, signer := range t.signers {
		if !bytes.Equal(signer, s.self) && !s.cfg.Cluster.IsNode(signer) {
			return refusef("", "this %s was not signed by a current node; the signing node may have been removed or have new keys: %s", what, again)
		}
	}
	s.usages.recordToken(t)
	if expires := time.Unix(t.Expires, 0); !time.Now().Before(expires) {
		return refusef(t.Name, "this %s expired at %s: %s", what, when(expires), again)
	}
	if s.cfg.Cluster.State().SignedOut(t.Who, t.Session, t.Term, t.Index) || s.signOuts.has(t.Session) || s.makers.lapsed(t.claims) {
		return refusef(t.Name, "this %s was revoked by a sign-out: %s", what, again)
	}
	if t.Certificate != "" {
		return s.checkCertificate(t.Certificate)
	}
	return nil
}

// byCertificate goes by the key, whose possession the handshake has proved.
func (s *Server) byCertificate(ctx context.Context, cert *x509.Certificate) (*caller, error) {
	key := api.KeyHash(cert.RawSubjectPublicKeyInfo)
	if _, known := s.cfg.Cluster.State().Certificates[key]; !known {
		name := cert.Subject.CommonName
		if issuer := s.issuer(); issuer == nil || cert.CheckSignatureFrom(issuer) != nil {
			return nil, refusef("", "the certificate of %.64q was not issued by cluster %s", name, s.cfg.Identity.ClusterName())
		}
		if !time.Now().Before(cert.NotAfter) { // its record may be gone by now
			return nil, refusef("", "the certificate of %.64q expired at %s", name, when(cert.NotAfter))
		}
		ctx, cancel := context.WithTimeout(ctx, catchUpLimit)
		defer cancel()
		_ = s.cfg.Cluster.Sync(ctx) // without a quorum it stays unknown
	}
	if err := s.checkCertificate(key); err != nil {
		return nil, err
	}
	c := s.cfg.Cluster.State().Certificates[key]
	return &caller{
		person:     api.Person{Name: c.Name + " (certificate)", Roles: c.Roles, Site: c.Site},
		credential: api.Credential{Who: c.Name, Certificate: key, Expires: time.UnixMilli(c.Expires)},
	}, nil
}

func (s *Server) checkCertificate(key string) error {
	c, known := s.cfg.Cluster.State().Certificates[key]
	if known {
		s.usages.recordCertificate(c)
	}
	switch who, expires := c.Name+" (certificate)", time.UnixMilli(c.Expires); {
	case !known:
		return refusef("", "the certificate %.12s is not known to this node: see 'crm access certificates'", key)
	case c.Revoked != 0:
		return refusef(who, "the certificate %s of %s was revoked at %s", c.ID(), c.Name, when(time.UnixMilli(c.Revoked)))
	case !time.Now().Before(expires):
		return refusef(who, "the certificate %s of %s expired at %s: get a new one with 'crm access issue'", c.ID(), c.Name, when(expires))
	}
	return nil
}

// stillCounts checks a caller's credential again.
func (s *Server) stillCounts(c *caller) bool {
	if s.cfg.Cluster.State().Config.Cluster.NoRemoteAccess {
		return false
	}
	if c.token != nil {
		return s.checkToken(c.token, "session") == nil
	}
	now := s.cfg.Cluster.State().Certificates[c.credential.Certificate] // a renewal can change the roles
	return s.checkCertificate(now.Key) == nil && slices.Equal(now.Roles, c.person.Roles) && now.Site == c.person.Site
}

func when(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 UTC") }
