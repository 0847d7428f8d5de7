package backend

import (
	"context"
	"net"
)

// WithMembers is a backend that can reach the API of other members.
type WithMembers interface {
	// DialMember opens a new connection to a member.
	DialMember(ctx context.Context, node string) (net.Conn, error)
}
