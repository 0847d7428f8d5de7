package api

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"sync"

	"github.com/holdfast-ha/holdfast/crm/internal/access/accounts"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

// How many connections users other than root may hold: each of them, and all together. Root is
// not counted, so agents and operators always get through.
const (
	connectionsPerUser = 64
	connectionsOfUsers = 1024
)

// ListenLocal opens a control socket, which only root may use until [Server.Serve]
// finds acl blocks in force. What an earlier daemon
// left at that path is taken away; the caller knows that no other one is at work.
func ListenLocal(path string) (net.Listener, error) {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("control socket: %w", err)
	}
	l, err := net.Listen("unix", path)
	if err != nil {
		return nil, fmt.Errorf("control socket: %w", err)
	}
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, errors.Join(fmt.Errorf("control socket: %w", err), l.Close())
	}
	return l, nil
}

// Serve answers on a listener until Shutdown. It may be called for several. A control socket
// is open to all users while acl blocks are enforced.
func (s *Server) Serve(l net.Listener) error {
	local, ok := l.(*net.UnixListener)
	if !ok {
		return s.service.Serve(l)
	}
	var following sync.WaitGroup
	done := make(chan struct{})
	following.Go(func() { s.followACLs(local.Addr().String(), done) })
	defer following.Wait()
	defer close(done)
	return s.service.Serve(&countingListener{UnixListener: local, server: s, open: map[uint32]int{}})
}

// followACLs keeps the mode of the socket as the configuration needs it. The mode only spares
// the daemon callers who can have no rights: each request is checked whatever it is.
func (s *Server) followACLs(path string, done <-chan struct{}) {
	modes := map[bool]fs.FileMode{false: 0o600, true: 0o666}
	for open := false; ; {
		changed := s.backend.Changed()
		if wanted := s.backend.State().Config.Cluster.ACLs; wanted != open {
			open = wanted
			if err := os.Chmod(path, modes[open]); err != nil {
				s.log.Error("the mode of the control socket could not be changed", "error", err)
			} else {
				s.log.Info("updated the control socket's permissions to match enable-acl", "all-users", open)
			}
		}
		select {
		case <-changed:
		case <-done:
			return
		}
	}
}

// countingListener turns away users who hold too many connections.
type countingListener struct {
	*net.UnixListener
	server *Server

	mu    sync.Mutex
	open  map[uint32]int // by user
	total int
}

// Accept gives the next connection that is within the limits.
func (l *countingListener) Accept() (net.Conn, error) {
	for {
		c, err := l.AcceptUnix()
		if err != nil {
			return nil, err
		}
		ids, err := accounts.OfPeer(c)
		switch {
		case err != nil:
			c.Close()
		case localCaller(ids.UID, os.Geteuid()) == RootCaller:
			return c, nil
		case l.count(ids.UID, 1):
			return &countedConn{c, sync.OnceFunc(func() { l.count(ids.UID, -1) })}, nil
		default:
			l.turnAway(c, ids.UID)
		}
	}
}

// count adds or removes a connection, and says false if there is no room for it.
func (l *countingListener) count(uid uint32, n int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open[uid]+n > connectionsPerUser || l.total+n > connectionsOfUsers {
		return false
	}
	l.total += n
	if l.open[uid] += n; l.open[uid] == 0 {
		delete(l.open, uid)
	}
	return true
}

// turnAway answers without reading a request, and never waits for the caller: the answer fits into
// the smallest buffer that a new socket can have.
func (l *countingListener) turnAway(c *net.UnixConn, uid uint32) {
	defer c.Close()
	e := apitypes.Errorf(Unavailable, "too many connections to the control socket: the limit is %d per user, and %d for all non-root users together", connectionsPerUser, connectionsOfUsers)
	l.server.Refused(l.server.accounts.Known(uid)+"@"+l.server.self, "a connection", e.Message)
	body, _ := json.Marshal(e) // two strings always encode
	fmt.Fprintf(c, "HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/json\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
}

// countedConn gives its place back when it is closed.
type countedConn struct {
	*net.UnixConn
	release func()
}

// Close closes the connection.
func (c *countedConn) Close() error {
	c.release()
	return c.UnixConn.Close()
}
