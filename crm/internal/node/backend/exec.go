package backend

import (
	"context"
	"net"
)

// WithErrands is a backend that can bring commands and files to other members.
type WithErrands interface {
	// StateFolder is the absolute path of this node's state.
	StateFolder() string
	// DialMember opens a new connection to a member.
	DialMember(ctx context.Context, node string) (net.Conn, error)
}
