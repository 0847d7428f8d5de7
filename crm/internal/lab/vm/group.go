package vm

import (
	"context"
	"errors"
	"io"
	"sync"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// The accelerators.
const (
	TCG = "tcg" // software emulation
	KVM = "kvm"
)

// Hardware describes each machine of a group.
type Hardware struct {
	Accel     string `json:"accel"`
	Memory    int    `json:"memory"`     // in MiB
	LocalDisk int    `json:"local-disk"` // size of LocalDisk in MiB
}

// DefaultHardware works without hardware virtualization, and has room for a small database.
func DefaultHardware() Hardware { return Hardware{Accel: TCG, Memory: 768, LocalDisk: 512} }

// Config describes a group of machines.
type Config struct {
	Hardware
	Image  string     // the directory of an image
	Switch *hosts.Lab // its external hosts are the machines
	Links  int
	Shared []hosts.DiskConfig
	Files  []hosts.File // installed in every machine; they must include Program
	Dir    string       // for consoles and sockets
	Logger hclog.Logger
}

// Group is the set of virtual machines of one lab.
type Group struct {
	cfg      Config
	machines map[string]*Machine
	tscKHz   int64

	ctx     context.Context // canceled by Close
	cancel  context.CancelFunc
	workers sync.WaitGroup
	open    []io.Closer // disk files and namespaces
}

// New creates the machines and their disks. The machines are off.
func New(ctx context.Context, cfg Config) (*Group, error) {
	g := &Group{cfg: cfg, machines: map[string]*Machine{}, tscKHz: measureTSC()}
	g.ctx, g.cancel = context.WithCancel(context.Background())
	disks, err := g.createDisks(ctx)
	if err != nil {
		return nil, errors.Join(err, g.Close())
	}
	for number, name := range cfg.Switch.Hosts() {
		m, err := g.newMachine(name, number+1, disks)
		if err != nil {
			return nil, errors.Join(err, g.Close())
		}
		g.machines[name] = m
	}
	return g, nil
}

// Machine returns the machine with this name, or nil.
func (g *Group) Machine(name string) *Machine { return g.machines[name] }

// Close powers all machines off and discards their disks.
func (g *Group) Close() (err error) {
	g.cancel()
	for _, m := range g.machines {
		m.PowerOff()
	}
	g.workers.Wait()
	for _, c := range g.open {
		err = errors.Join(err, c.Close())
	}
	return err
}
