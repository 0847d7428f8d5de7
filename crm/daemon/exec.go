package daemon

import (
	"context"
	"net"
)

// DialMember opens a new connection to the API of another member.
func (d *Daemon) DialMember(ctx context.Context, node string) (net.Conn, error) {
	return d.net.Dial(ctx, d.member.View().Named(node).ID, "http/1.1")
}
