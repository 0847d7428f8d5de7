package hosts

import (
	"context"
	"fmt"
	"net"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/fencing/hostagent"
)

// FenceSocket is where a lab's fence device usually listens, inside every host.
const FenceSocket = "/var/lib/hosts/fence.sock"

// Power is the lab as a power switch: off kills a host, on boots it.
func (l *Lab) Power() hostagent.Power { return power{l} }

type power struct{ lab *Lab }

// Off kills a host.
func (p power) Off(_ context.Context, host string) error { return p.lab.Kill(host) }

// On begins to boot a host and does not wait until it is up, as a power switch
// does not: a fence agent that waits for a boot keeps its cluster waiting.
func (p power) On(_ context.Context, name string) error {
	h, err := p.lab.host(name)
	if err != nil {
		return err
	}
	p.lab.working.Go(func() {
		if err := h.boot(p.lab.ctx); err != nil && p.lab.ctx.Err() == nil {
			p.lab.log.Error("a host failed to boot", "host", name, "error", err)
		}
	})
	return nil
}

// Status says whether a host is on.
func (p power) Status(_ context.Context, host string) (bool, error) {
	h, err := p.lab.host(host)
	if err != nil {
		return false, err
	}
	return h.current() != nil, nil
}

// List is the names of the hosts.
func (p power) List(context.Context) ([]string, error) { return p.lab.Hosts(), nil }

// ServeFencing answers fence agents inside the hosts, at a socket in the folder of
// [FenceSocket], until the lab is closed. The power is the lab's own or one that
// misbehaves around it (hostagent.Faulty). Each socket is a device of its own.
func (l *Lab) ServeFencing(socket string, p hostagent.Power) error {
	if p == nil {
		return fmt.Errorf("hosts: the fence device has no power switch to control")
	}
	for _, h := range l.hosts {
		if err := h.serveFencing(socket, p); err != nil {
			return fmt.Errorf("%s: fence device: %w", h.name, err)
		}
	}
	return nil
}

// Listen listens on a Unix socket of a host, in the directory of [FenceSocket]. The socket is on the
// host's disk, so it exists at each boot.
func (l *Lab) Listen(name, socket string) (listener net.Listener, err error) {
	h, err := l.host(name)
	if err != nil {
		return nil, err
	}
	err = l.keeper.do(func() error {
		err := writeFile(h.root(), File{Path: filepath.Dir(FenceSocket) + "/README", Data: []byte("the power switch of this test host\n")})
		if err == nil {
			listener, err = net.Listen("unix", filepath.Join(h.root(), socket))
		}
		return err
	})
	return listener, err
}

// serveFencing listens in one host.
func (h *host) serveFencing(socket string, p hostagent.Power) error {
	l := h.lab
	listener, err := l.Listen(h.name, socket)
	if err != nil {
		return err
	}
	l.working.Go(func() {
		if err := hostagent.Serve(l.ctx, listener, p); err != nil {
			l.log.Error("fence device", "host", h.name, "error", err)
		}
	})
	return nil
}
