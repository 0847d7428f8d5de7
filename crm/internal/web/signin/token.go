package signin

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// A token is base64 of claims in JSON, a line feed, and signatures of nodes:
//
//	link     claims ‖ signature of the node that made it
//	session  link   ‖ signature of the node at which it was opened
//
// So a session has the claims of its link and can not outlast them, and it ends when either
// node is removed.
var purposes = []string{"holdfast link 1", "holdfast session 1"}

// How many signatures a token has.
const (
	linkToken    = 1
	sessionToken = 2
)

// maxToken keeps a cookie below the 4096 bytes that browsers store.
const maxToken = 3800

var tokenEncoding = base64.RawURLEncoding.Strict()

// claims are what a token says. The names are short because people copy links.
type claims struct {
	Cluster     string   `json:"c"`
	Session     string   `json:"s"`
	Who         string   `json:"w"`
	Certificate string   `json:"k,omitempty"`
	Name        string   `json:"n"`
	User        string   `json:"u,omitempty"`
	Groups      []string `json:"g,omitempty"`
	Roles       []string `json:"r,omitempty"`
	AtMost      api.Role `json:"m,omitempty"`
	OpenUntil   int64    `json:"o,omitempty"` // Unix seconds; 0: there is no link to open
	Issued      int64    `json:"b,omitempty"` // only in bearer tokens, and not in those of release 0.3 or older
	Expires     int64    `json:"e"`
	Term        uint64   `json:"t"` // with Index, see state.SignedOut
	Index       uint64   `json:"i"`
}

// token is a token whose signatures are sound. Whose they are is not checked yet.
type token struct {
	claims
	raw     []byte
	signers [][]byte // certificate hashes
}

func (t *token) String() string { return tokenEncoding.EncodeToString(t.raw) }

func (t *token) person() api.Person {
	return api.Person{Name: t.Name, User: t.User, Groups: t.Groups, Roles: t.Roles, AtMost: t.AtMost}
}

func (t *token) credential() api.Credential {
	return api.Credential{Who: t.Who, Session: t.Session, Certificate: t.Certificate, Expires: time.Unix(t.Expires, 0)}
}

// newLink makes a link's token. With the zero time it can not be opened.
func (s *Server) newLink(p api.Person, c api.Credential, openUntil time.Time) (*token, error) {
	st := s.cfg.Cluster.State()
	t := &token{claims: claims{
		Cluster: s.cluster, Session: rand.Text()[:16], Who: c.Who, Certificate: c.Certificate, Expires: c.Expires.Unix(),
		Name: p.Name, User: p.User, Groups: p.Groups, Roles: p.Roles, AtMost: p.AtMost,
		OpenUntil: max(openUntil.Unix(), 0), Term: st.Term, Index: st.Index,
	}}
	if openUntil.IsZero() {
		t.Issued = time.Now().Unix()
	}
	text, err := json.Marshal(t.claims)
	if err != nil {
		return nil, err
	}
	if tokenEncoding.EncodedLen(len(text)+1+sessionToken*identity.SignatureSize) > maxToken {
		return nil, &api.Error{Kind: api.BadRequest, Message: p.Name + " has too many groups or roles for a session: use a client certificate"}
	}
	if m, local := makerOf(t.claims); local {
		if err := s.makers.add(m); err != nil {
			return nil, err
		}
	}
	t.raw = append(text, '\n')
	return s.countersign(t)
}

// countersign returns a token with this node's signature added.
func (s *Server) countersign(t *token) (*token, error) {
	signature, err := s.cfg.Identity.Sign(purposes[len(t.signers)], t.raw)
	if err != nil {
		return nil, err
	}
	return &token{claims: t.claims, raw: append(bytes.Clone(t.raw), signature...), signers: append(t.signers, s.self)}, nil
}

var errDamaged = errors.New("is incomplete or was altered")

// parseToken reads a token that must have so many signatures.
func parseToken(text string, signatures int) (*token, error) {
	if len(text) > maxToken {
		return nil, errDamaged
	}
	raw, err := tokenEncoding.DecodeString(text)
	end := bytes.IndexByte(raw, '\n') + 1
	if err != nil || end == 0 || len(raw) != end+signatures*identity.SignatureSize {
		return nil, errDamaged
	}
	t := &token{raw: raw}
	for i := range signatures {
		at := end + i*identity.SignatureSize
		signer, err := identity.Signer(purposes[i], raw[:at], raw[at:at+identity.SignatureSize])
		if err != nil {
			return nil, errDamaged
		}
		t.signers = append(t.signers, signer)
	}
	if json.Unmarshal(raw[:end], &t.claims) != nil {
		return nil, errDamaged
	}
	return t, nil
}
