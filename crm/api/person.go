package api

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"os"

	"github.com/holdfast-ha/holdfast/crm/internal/access/accounts"
)

// WithPerson says who makes the requests of a context. The caller has authenticated them.
func WithPerson(ctx context.Context, p Person) context.Context {
	return context.WithValue(ctx, peerKey{}, peer{kind: UserCaller, person: func() Person { return p }})
}

// PersonOf returns who makes a request, unless that is a member or nobody known.
func PersonOf(ctx context.Context) (Person, bool) {
	if p, _ := ctx.Value(peerKey{}).(peer); p.person != nil {
		return p.person(), true
	}
	return Person{}, false
}

// Handler answers the routes of the API for the person in a request's context.
func (s *service) Handler() http.Handler { return s.http.Handler }

type credentialKey struct{}

// WithCredential notes how the person of a context was authenticated.
func WithCredential(ctx context.Context, c Credential) context.Context {
	return context.WithValue(ctx, credentialKey{}, c)
}

// CredentialOf returns what [WithCredential] has noted.
func CredentialOf(ctx context.Context) Credential {
	c, _ := ctx.Value(credentialKey{}).(Credential)
	return c
}

type peerKey struct{}

// peer is the caller at the other end of a connection.
type peer struct {
	name string        // the member that a certificate names
	kind Caller        // "" for a member, see service.caller
	ids  *accounts.IDs // nil unless it is at the control socket

	// person is nil for a member. It is a function because a directory service may be slow to
	// give names, connections are accepted one after the other, and an account may lose a group.
	person func() Person
}

// withAuthor notes the caller at the other end of a connection.
func (s *service) withAuthor(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, peerKey{}, s.peer(conn))
}

func author(ctx context.Context) string {
	if p, ok := PersonOf(ctx); ok {
		return cmp.Or(p.Name, "somebody")
	}
	p, _ := ctx.Value(peerKey{}).(peer)
	return cmp.Or(p.name, "somebody")
}

func (s *service) peer(conn net.Conn) peer {
	switch c := conn.(type) {
	case *countedConn:
		return s.peer(c.UnixConn)
	case *net.UnixConn:
		ids, err := accounts.OfPeer(c)
		if err != nil {
			return peer{name: "somebody@" + s.self, kind: UnknownCaller}
		}
		return peer{kind: localCaller(ids.UID, os.Geteuid()), ids: &ids, person: func() Person { return s.localPerson(ids) }}
	case *tls.Conn:
		if certs := c.ConnectionState().PeerCertificates; len(certs) > 0 {
			return peer{name: certs[0].Subject.CommonName}
		}
	}
	return peer{kind: UnknownCaller}
}

// localPerson names a user at the control socket. Root is how agents call, so its rights
// wait for no lookup of groups.
func (s *service) localPerson(ids accounts.IDs) Person {
	user := s.accounts.User(ids.UID)
	p := Person{Name: user + "@" + s.self, User: user}
	if localCaller(ids.UID, os.Geteuid()) == RootCaller {
		p.Roles = []string{string(RoleAll)}
	} else {
		p.Groups = s.accounts.Held(user, ids.Groups)
	}
	return p
}

// localCaller is what a user at the control socket may be. The daemon's own user can do all
// that the daemon can, whatever the API says.
func localCaller(uid uint32, daemon int) Caller {
	if uid == 0 || int(uid) == daemon {
		return RootCaller
	}
	return UserCaller
}
