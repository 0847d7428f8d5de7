package apitypes

import (
	"crypto"
	"fmt"
	"strings"
	"time"
)

// CertificateRequest asks for a client certificate.
type CertificateRequest struct {
	Name    string   `json:"name"`
	Roles   []string `json:"roles"`         // built-in roles and acl_role blocks
	For     int64    `json:"for,omitempty"` // seconds; 0: 90 days
	Request string   `json:"request"`       // a PEM certificate request; only its key is used
}

// CertificateInfo is a client certificate as the cluster knows it.
type CertificateInfo struct {
	ID      string    `json:"id"`
	Name    string    `json:"name"`
	Roles   []string  `json:"roles"`
	State   string    `json:"state"` // valid, expired or revoked
	Expires time.Time `json:"expires"`
	Author  string    `json:"author"`
}

// IssuedCertificate is a new client certificate.
type IssuedCertificate struct {
	CertificateInfo
	Certificate string    `json:"certificate"` // PEM
	Authority   Authority `json:"authority"`

	Others []CertificateInfo `json:"others,omitempty"` // of the same name, which stay valid
}

// RevokeRequest names certificates.
type RevokeRequest struct {
	Certificate string `json:"certificate"` // an id, or a name for all of its certificates
}

// ServersLine begins the line of a certificate file that lists the nodes. PEM readers skip it.
const ServersLine = "holdfast-servers:"

// Credential is what a remote caller has shown. A local user has none.
type Credential struct {
	Who         string    `json:"who"`                   // whose sessions 'crm access sign-out WHO' ends
	Session     string    `json:"session,omitempty"`     // "" for a certificate
	Certificate string    `json:"certificate,omitempty"` // the key of the certificate that it is, or comes from
	Expires     time.Time `json:"expires"`
}

// Issuer makes credentials. A Backend that serves HTTPS for people has a method Issuer that
// returns one.
type Issuer interface {
	// Authority is the PEM certificate by which clients verify the nodes.
	Authority() ([]byte, error)
	// Origins are the URLs under which people reach the cluster, the best first.
	Origins() []string
	// SignLink begins a session, and returns the path and query of the link that leads to it.
	SignLink(Person, Credential) (string, error)
	// SignSession begins a session, and returns its bearer token.
	SignSession(Person, Credential) (string, error)
	// SignCertificate returns a client certificate as PEM.
	SignCertificate(name string, key crypto.PublicKey, expires time.Time) ([]byte, error)
}

// Authority is what a client needs to find and verify the nodes.
type Authority struct {
	Certificate string   `json:"certificate"` // PEM
	Origins     []string `json:"origins"`
}

// LinkRequest asks for a session with the caller's permissions.
type LinkRequest struct {
	For    int64  `json:"for,omitempty"`    // seconds; 0: 12 hours
	Role   Role   `json:"role,omitempty"`   // at most this role
	As     string `json:"as,omitempty"`     // whom it is for; needs the role all
	Bearer bool   `json:"bearer,omitempty"` // a token instead of links
}

// SignIn is a new session. Its links and its token are secret.
type SignIn struct {
	Name      string    `json:"name"`            // in the audit
	Role      Role      `json:"role,omitempty"`  // that holds for everything
	Links     []string  `json:"links,omitempty"` // one for each origin
	OpenUntil time.Time `json:"open-until,omitzero"`
	Token     string    `json:"token,omitempty"`
	Expires   time.Time `json:"expires"`
}

// SignOutRequest says whose sessions end. Empty: the caller's own.
type SignOutRequest struct {
	Name      string `json:"name,omitempty"`
	Everybody bool   `json:"everybody,omitempty"`
}

// File is the text of a certificate file: the nodes, the certificate, the authority, and key,
// which is PEM and may be empty. curl takes it for both --cert and --cacert.
func (c *IssuedCertificate) File(key []byte) []byte {
	var servers []string
	for _, origin := range c.Authority.Origins {
		servers = append(servers, strings.TrimPrefix(origin, "https://"))
	}
	return fmt.Appendf(nil, "%s %s\n%s%s%s", ServersLine, strings.Join(servers, ","), c.Certificate, c.Authority.Certificate, key)
}
