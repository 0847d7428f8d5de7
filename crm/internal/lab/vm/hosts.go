package vm

import (
	"context"
	"fmt"
	"net"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/lab/guest"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
)

// The methods in this file match those of hosts.Lab, so that a lab can use either kind of host.

func (g *Group) with(name string, do func(*Machine) error) error {
	m := g.machines[name]
	if m == nil {
		return fmt.Errorf("there is no host %q: the hosts are %s", name, strings.Join(g.cfg.Switch.Hosts(), ", "))
	}
	return do(m)
}

// Boot powers a machine on and waits until it has booted.
func (g *Group) Boot(ctx context.Context, name string) error {
	return g.with(name, func(m *Machine) error { return m.Boot(ctx) })
}

// Kill cuts the power of a machine.
func (g *Group) Kill(name string) error {
	return g.with(name, func(m *Machine) error {
		m.PowerOff()
		return nil
	})
}

// Exec runs a command in a machine and returns its combined output, which an error also includes.
func (g *Group) Exec(ctx context.Context, name string, argv ...string) (string, error) {
	var out strings.Builder
	err := g.with(name, func(m *Machine) error {
		code, err := m.Status().Agent().Run(ctx, command(argv...), guest.Streams{Out: &out, Err: &out})
		if err == nil && code != 0 {
			err = fmt.Errorf("exit status %d", code)
		}
		return err
	})
	if err != nil {
		err = fmt.Errorf("%s: %s: %w: %s", name, strings.Join(argv, " "), err, strings.TrimSpace(out.String()))
	}
	return out.String(), err
}

func command(argv ...string) guest.Command {
	return guest.Command{Args: argv, Env: []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin", "HOME=/root", "LANG=C.UTF-8", "TERM=dumb"}}
}

// Listen accepts the connections that a machine makes to a Unix socket, from its next boot on.
func (g *Group) Listen(name, socket string) (l net.Listener, err error) {
	err = g.with(name, func(m *Machine) error {
		l, err = m.listen(socket)
		return err
	})
	return l, err
}

// Power returns the group as a power switch for fence agents.
func (g *Group) Power() hostagent.Power { return power{g} }

type power struct{ *Group }

// Off implements hostagent.Power.
func (p power) Off(_ context.Context, name string) error { return p.Kill(name) }

// On implements hostagent.Power. Like a real switch, it does not wait for the boot.
func (p power) On(_ context.Context, name string) error {
	return p.with(name, func(m *Machine) error {
		_, err := m.powerOn()
		return err
	})
}

// Status implements hostagent.Power.
func (p power) Status(_ context.Context, name string) (on bool, err error) {
	err = p.with(name, func(m *Machine) error {
		on = m.Status().State != Off
		return nil
	})
	return on, err
}

// List implements hostagent.Power.
func (p power) List(context.Context) ([]string, error) { return p.cfg.Switch.Hosts(), nil }
