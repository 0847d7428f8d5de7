package zkserve

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

// SASLStep is the outcome of a SASL request.
type SASLStep struct {
	Token []byte // for the reply; nil if the login has failed
	User  string // set by the last step
}

// authenticate evaluates a login when it arrives, and refuses other requests while a required login is missing.
func (s *Server) authenticate(c *Conn, r *request) {
	switch {
	case r.Type == zkwire.Auth:
		if r.err = c.logIn(r.frame); r.err != zkwire.OK {
			s.Note(c, "authentication was refused: addauth supports the schemes digest, ip and x509")
		}
	case r.Type == zkwire.SASL:
		r.token, r.err = c.takeSASLStep()
	case c.saslUser == "" && r.Type != zkwire.Close && s.Settings().SASL().Required:
		s.Note(c, "require-sasl is set, and the client has not logged in with SASL")
		r.Type, r.err = zkwire.Failed, zkwire.SASLRequired // without its type, a write stays out of the log
	}
}

// takeSASLStep consumes [Conn.SASL]. A connection can log in with SASL only once.
func (c *Conn) takeSASLStep() (token []byte, err zkwire.Code) {
	step := c.SASL
	if c.SASL = (SASLStep{}); step.Token == nil || c.saslUser != "" {
		return nil, zkwire.AuthFailed
	}
	if c.saslUser = step.User; step.User != "" {
		c.who = append(slices.Clip(c.who), zkwire.ID{Scheme: znode.BySASL, Name: step.User})
	}
	return step.Token, zkwire.OK
}

// Limits of what a connection can be known as. All of it goes into the log with each write.
const (
	maxIdentities  = 32
	maxCredentials = 1024
)

// logIn adds an identity. It holds for all later requests.
func (c *Conn) logIn(frame []byte) zkwire.Code {
	var r zkwire.Request
	switch unreadable := zkwire.Decode(frame, &r); {
	case unreadable != nil || r.Path == znode.BySASL:
	case r.Path != znode.ByPassword && slices.ContainsFunc(c.who, func(id zkwire.ID) bool { return id.Scheme == r.Path }):
		return zkwire.OK
	case r.Path != znode.ByPassword || r.Data == nil || len(r.Data) > maxCredentials:
	case slices.Contains(c.who, znode.Digest(r.Data)):
		return zkwire.OK
	case len(c.who) < maxIdentities:
		c.who = append(slices.Clip(c.who), znode.Digest(r.Data))
		return zkwire.OK
	}
	return zkwire.AuthFailed
}

func withoutHashes(who znode.Who) []zkwire.ID {
	who = slices.Clone(who)
	for i, id := range who {
		if id.Scheme == znode.ByPassword {
			who[i].Name, _, _ = strings.Cut(id.Name, ":")
		}
	}
	return who
}
