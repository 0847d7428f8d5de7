package vm

import (
	"context"
	"errors"
	"maps"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/lab/guest"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/netdev"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// Agent returns a client for the machine's agent. While the machine boots, requests wait for the agent.
func (s *Status) Agent() guest.Client {
	return guest.Client{Dial: func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", s.AgentSocket)
	}}
}

// serveSockets makes the agent and the daemon reachable for other processes of root.
func (m *Machine) serveSockets() error {
	if err := os.MkdirAll(filepath.Dir(m.status.AgentSocket), 0o700); err != nil {
		return err
	}
	for path, port := range map[string]uint16{m.status.AgentSocket: guest.AgentPort, m.status.DaemonSocket: guest.DaemonPort} {
		l, err := net.Listen("unix", path)
		if err != nil {
			return err
		}
		m.group.workers.Go(func() {
			if err := netdev.Serve(m.group.ctx, l, func(c net.Conn) { m.relay(c, port) }); err != nil {
				m.group.cfg.Logger.Error("could not accept connections", "socket", path, "error", err)
			}
		})
	}
	return nil
}

// relay connects a client to a port of the machine, until the machine loses power.
func (m *Machine) relay(client net.Conn, port uint16) {
	p := m.current()
	if p == nil {
		return
	}
	select {
	case <-p.configured:
	case <-p.ctx.Done():
		return
	}
	if server, err := netdev.Dial(p.ctx, m.ns, guest.Address.Addr(), port); err == nil {
		netdev.Join(p.ctx, client, server)
	}
}

func (m *Machine) listen(socket string) (net.Listener, error) {
	l, err := netdev.Listen(m.ns, 0)
	if err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sockets[socket] = l.Addr().(*net.TCPAddr).AddrPort().Port()
	return l, nil
}

// configure sends the agent its configuration, and waits for the end of the boot.
// Disk faults apply only from then on, because a kernel does not finish booting while a disk hangs.
func (m *Machine) configure(p *process) error {
	conn, err := m.awaitAgent(p.ctx)
	if err != nil {
		return err
	}
	m.mu.Lock()
	p.setup.Clock, p.setup.Sockets = m.now(), maps.Clone(m.sockets)
	if !m.installed {
		p.setup.Files = m.firstBootFiles()
	}
	m.mu.Unlock()
	first := guest.Client{Dial: func(context.Context) (net.Conn, error) { return conn, nil }}
	if err := first.Setup(p.ctx, p.setup); err != nil {
		return err
	}
	m.mu.Lock()
	m.installed = true
	close(p.configured)
	m.applyDiskFaults()
	m.mu.Unlock()
	// The result does not matter: a machine with a failed unit or a failed disk has booted too.
	_, _ = m.Status().Agent().Run(context.Background(), command("systemctl", "is-system-running", "--wait"), guest.Streams{})
	if p.ctx.Err() == nil {
		close(p.booted)
	}
	return nil
}

// awaitAgent connects to the agent as soon as it listens.
func (m *Machine) awaitAgent(ctx context.Context) (net.Conn, error) {
	for {
		attempt, cancel := context.WithTimeout(ctx, 2*time.Second)
		conn, err := netdev.Dial(attempt, m.ns, guest.Address.Addr(), guest.AgentPort)
		cancel()
		if err == nil {
			return conn, nil
		}
		if sleep.For(ctx, 100*time.Millisecond) != nil {
			return nil, errors.Join(ctx.Err(), err)
		}
	}
}
