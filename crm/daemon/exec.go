package daemon

import (
	"context"
	"net"
	"path/filepath"
)

// StateFolder is the absolute path of this node's state.
func (d *Daemon) StateFolder() string {
	path, _ := filepath.Abs(d.cfg.StateDir) // the daemon has opened it
	return path
}

// DialMember opens a new connection to the API of another member.
func (d *Daemon) DialMember(ctx context.Context, node string) (net.Conn, error) {
	return d.net.Dial(ctx, d.member.View().Named(node).ID, "http/1.1")
}
