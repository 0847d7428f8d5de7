package api

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"os/user"
	"strconv"

	"golang.org/x/sys/unix"
)

type peerKey struct{}

// peer is the caller at the other end of a connection.
type peer struct {
	name string // the user of the control socket, "root@n1", or the member that a certificate names
	kind Caller // "" for a member, see service.caller

	person *Person // nil for a member
}

// withAuthor notes the caller at the other end of a connection.
func (s *service) withAuthor(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, peerKey{}, s.peer(conn))
}

func author(ctx context.Context) string {
	p, _ := ctx.Value(peerKey{}).(peer)
	return cmp.Or(p.name, "somebody")
}

func (s *service) peer(conn net.Conn) peer {
	switch c := conn.(type) {
	case *net.UnixConn:
		uid, err := peerUID(c)
		if err != nil {
			s.log.Warn("who calls at the control socket is not known", "error", err)
			return peer{name: "somebody@" + s.self, kind: UnknownCaller}
		}
		p := Person{Name: userName(uid) + "@" + s.self, User: userName(uid)}
		kind := localCaller(uid, os.Geteuid())
		if kind == RootCaller {
			p.Roles = []string{string(RoleAll)}
		}
		return peer{name: p.Name, kind: kind, person: &p}
	case *tls.Conn:
		if certs := c.ConnectionState().PeerCertificates; len(certs) > 0 {
			return peer{name: certs[0].Subject.CommonName}
		}
	}
	return peer{kind: UnknownCaller}
}

// localCaller is what a user at the control socket may be. The daemon's own user can do all
// that the daemon can, whatever the API says.
func localCaller(uid uint32, daemon int) Caller {
	if uid == 0 || int(uid) == daemon {
		return RootCaller
	}
	return UserCaller
}

func peerUID(c *net.UnixConn) (uint32, error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return 0, fmt.Errorf("peer of the control socket: %w", err)
	}
	var cred *unix.Ucred
	var credErr error
	if err := raw.Control(func(fd uintptr) {
		cred, credErr = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
	}); err != nil {
		return 0, fmt.Errorf("peer of the control socket: %w", err)
	}
	if credErr != nil {
		return 0, fmt.Errorf("peer of the control socket: %w", credErr)
	}
	return cred.Uid, nil
}

func userName(uid uint32) string {
	id := strconv.FormatUint(uint64(uid), 10)
	if u, err := user.LookupId(id); err == nil {
		return u.Username
	}
	return "uid" + id
}
