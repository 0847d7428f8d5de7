package hosts

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/go-hclog"
)

// Config says which machines to make.
type Config struct {
	// Count of hosts, named n1, n2, ...; 1 to 32.
	Count int
	// Links is the number of separate networks, 1 to 8; 0 means 1. Host number h
	// has the address 10.77.LINK.10+h on the interface ethLINK.
	Links int
	// Machines are the hosts instead of Count, with names and addresses of their own.
	Machines []Machine
	// Interfaces are the names of a host's interfaces, instead of ethLINK; "" for the
	// usual one.
	Interfaces []string
	// Reserved are addresses that the client must not take, such as those of services.
	Reserved []netip.Addr
	// WithSystemd boots a systemd in each host. Without it a host is an empty
	// machine in which commands can be run.
	WithSystemd bool
	// WithClient makes the client a host, too: one without systemd, in which
	// commands can be run. It is no part of Hosts.
	WithClient bool
	// Root is a folder with the system that the hosts boot; empty: this machine's.
	Root string
	// Files are put into every host before it boots first.
	Files []File
	// Dir keeps the hosts' consoles (NAME.console); empty: they are not kept.
	Dir string
	// Logger, nil for none.
	Logger hclog.Logger
	// External says that the caller runs the hosts, for example as virtual machines, and connects
	// them with [Lab.Plug]. The lab then provides only the switch and the client.
	External bool
}

// File is a file of every host.
type File struct {
	Path string      // absolute, inside the host
	Mode os.FileMode // 0 means 0644; with os.ModeDir it is a folder
	Data []byte
	From string // a file of this machine to copy instead of Data
	Link string // a symbolic link to this instead
}

// Lab is a running set of machines.
type Lab struct {
	cfg    Config
	log    hclog.Logger
	keeper *keeper
	net    *network
	hosts  []*host
	client *host
	id     string // hf-PID-N, in the names of what has a name outside

	ctx     context.Context // ends when Close begins
	cancel  context.CancelFunc
	working sync.WaitGroup // boots that nobody waits for, fence devices

	mu    sync.Mutex
	undo  []func() error // what Close does, last first
	disks []*Disk
	close sync.Once
	err   error
}

// New makes the machines and boots them. After an error nothing is left.
func New(ctx context.Context, cfg Config) (*Lab, error) {
	if cfg.Logger == nil {
		cfg.Logger = hclog.NewNullLogger()
	}
	if err := cfg.complete(); err != nil {
		return nil, fmt.Errorf("hosts: %w", err)
	}
	if reasons := Missing(cfg.WithSystemd); len(reasons) > 0 {
		return nil, fmt.Errorf("hosts: %s", reasons[0])
	}
	l := &Lab{cfg: cfg, log: cfg.Logger, id: newID()}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	if err := l.build(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("hosts: %w", err), l.Close())
	}
	return l, nil
}

func (l *Lab) build(ctx context.Context) error {
	sweepCgroups(l.log)
	endGuard, err := startGuard(l.id)
	if err != nil {
		return err
	}
	l.onClose(endGuard)
	if l.keeper, err = newKeeper(); err != nil {
		return err
	}
	l.onClose(l.keeper.end)
	if err := l.keeper.do(mountLab); err != nil {
		return err
	}
	if err := l.plan(); err != nil {
		return err
	}
	if l.net, err = newNetwork(l.cfg.Links, l.client); err != nil {
		return err
	}
	l.onClose(l.net.close)
	if err := l.keeper.do(func() error { return WriteFiles(commonDir, l.cfg.Files) }); err != nil {
		return err
	}
	for _, h := range l.hosts {
		if h.external() {
			continue
		}
		if err := l.keeper.do(h.makeRoot); err != nil {
			return fmt.Errorf("%s: %w", h.name, err)
		}
	}
	l.onClose(l.killAll)
	return l.each(func(h *host) error { return h.boot(ctx) })
}

// plan says which hosts to make. The client is one of them only if it is to run
// something.
func (l *Lab) plan() error {
	for i, m := range l.cfg.Machines {
		l.hosts = append(l.hosts, &host{name: m.Name, number: i + 1, addresses: m.Addresses, lab: l, systemd: l.cfg.WithSystemd})
	}
	addresses, err := l.cfg.clientAddresses()
	l.client = &host{name: Client, number: clientNumber, addresses: addresses, lab: l}
	if l.cfg.WithClient {
		l.hosts = append(l.hosts, l.client)
	}
	return err
}

// onClose notes what has to be undone.
func (l *Lab) onClose(f func() error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.undo = append(l.undo, f)
}

// each does something to all hosts at the same time, except external ones.
func (l *Lab) each(do func(*host) error) error {
	errs := make([]error, len(l.hosts))
	var all sync.WaitGroup
	for i, h := range l.hosts {
		if h.external() {
			continue
		}
		all.Go(func() {
			if err := do(h); err != nil {
				errs[i] = fmt.Errorf("%s: %w", h.name, err)
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

func (l *Lab) killAll() error { return l.each((*host).kill) }

// Close ends the machines and removes everything, last made first.
func (l *Lab) Close() error {
	l.close.Do(func() {
		l.cancel()
		l.working.Wait()
		l.mu.Lock()
		undo := slices.Clone(l.undo)
		l.mu.Unlock()
		var errs []error
		for _, f := range slices.Backward(undo) {
			errs = append(errs, f())
		}
		l.err = errors.Join(errs...)
	})
	return l.err
}

// Hosts are the names, in order, without the client.
func (l *Lab) Hosts() []string {
	var names []string
	for _, h := range l.hosts {
		if h.name != Client {
			names = append(names, h.name)
		}
	}
	return names
}

// Address of a host on a link.
func (l *Lab) Address(name string, link int) netip.Addr {
	for _, h := range l.hosts {
		if h.name == name && link < len(h.addresses) {
			return h.addresses[link][0].Addr()
		}
	}
	return netip.Addr{}
}

func (l *Lab) host(name string) (*host, error) {
	for _, h := range l.hosts {
		if h.name == name {
			return h, nil
		}
	}
	return nil, fmt.Errorf("there is no host %q: the hosts are %s", name, strings.Join(l.Hosts(), ", "))
}

// Kill switches a host off at once, as a power cut does: first its switch ports
// go down, then all its processes die. It returns when they are gone. A host
// that is off is no error.
func (l *Lab) Kill(name string) error {
	h, err := l.host(name)
	if err != nil {
		return err
	}
	return h.kill()
}

// Boot switches a host on and returns when it is up. A host that is on is no
// error.
func (l *Lab) Boot(ctx context.Context, name string) error {
	h, err := l.host(name)
	if err != nil {
		return err
	}
	return h.boot(ctx)
}

// On says whether a host is on.
func (l *Lab) On(name string) bool {
	h, err := l.host(name)
	return err == nil && h.current() != nil
}
