package vm

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/vishvananda/netns"

	"github.com/holdfast-ha/holdfast/crm/internal/lab/blockdev"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/netdev"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

// State is what a machine is doing.
type State string

// The states.
const (
	Off      State = "off"
	Booting  State = "booting"
	Running  State = "running"
	Paused   State = "paused"
	Panicked State = "panicked"
)

// Status describes a machine.
type Status struct {
	State          State                     `json:"state"`
	Boots          int                       `json:"boots"`
	WatchdogResets int                       `json:"watchdog-resets"`
	ClockOffsetMS  int64                     `json:"clock-offset-ms,omitempty"`
	Disks          map[string]blockdev.Fault `json:"disks"` // by mount point or path in /dev
	Snapshots      []string                  `json:"snapshots,omitempty"`
	AgentSocket    string                    `json:"agent-socket"`  // on this machine
	DaemonSocket   string                    `json:"daemon-socket"` // on this machine, relayed to the cluster's daemon
}

// Machine is one virtual machine. Its disks and faults persist across boots.
type Machine struct {
	group   *Group
	name    string
	id      [16]byte       // its DMI UUID and /etc/machine-id
	ns      netns.NsHandle // of the lab's end of the management link
	overlay *blockdev.Overlay
	disks   []disk

	mu        sync.Mutex
	process   *process // nil while the machine is off
	status    Status   // without State and Snapshots
	installed bool     // the files of the first boot are on its disks
	snapshots map[string]blockdev.Snapshot
	sockets   map[string]uint16
}

func (g *Group) newMachine(name string, number int, disks []disk) (*Machine, error) {
	_, changes, err := g.blankDisk("", 0)
	if err != nil {
		return nil, err
	}
	socket := filepath.Join(g.cfg.Dir, "sockets", fmt.Sprint(number)) // a host's name can be too long for a socket
	m := &Machine{
		group: g, name: name, overlay: blockdev.NewOverlay(changes), snapshots: map[string]blockdev.Snapshot{}, sockets: map[string]uint16{},
		status: Status{Disks: map[string]blockdev.Fault{}, AgentSocket: socket + ".agent", DaemonSocket: socket + ".daemon"},
	}
	_, _ = rand.Read(m.id[:]) // never fails
	for _, d := range disks {
		if !d.shared {
			d.storage = m.overlay.Disk(d.storage)
		}
		m.disks = append(m.disks, d)
		m.status.Disks[d.name] = blockdev.Works
	}
	if m.ns, err = netdev.NewNamespace(); err != nil {
		return nil, err
	}
	g.open = append(g.open, &m.ns)
	return m, m.serveSockets()
}

// Status returns the current state and faults.
func (m *Machine) Status() *Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.status
	s.State, s.Disks, s.Snapshots = m.process.state(), maps.Clone(s.Disks), slices.Sorted(maps.Keys(m.snapshots))
	return &s
}

func (m *Machine) current() *process {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.process
}

// now returns the time that the machine's clock should show. The caller holds m.mu.
func (m *Machine) now() time.Time {
	return time.Now().Add(time.Duration(m.status.ClockOffsetMS) * time.Millisecond)
}

// bootLimit allows for emulation on an overloaded machine.
const bootLimit = 10 * time.Minute

// Boot powers the machine on, unless it is on, and waits until systemd has started its services.
func (m *Machine) Boot(ctx context.Context) error {
	p, err := m.powerOn()
	if err != nil {
		return err
	}
	if p.paused.Load() {
		return nil
	}
	select {
	case <-p.booted:
		return nil
	case <-p.exited:
		err = context.Cause(p.ctx)
	case <-p.panicked:
		if notify.Closed(p.booted) {
			return nil
		}
		err = errors.New("its kernel panicked")
	case <-time.After(bootLimit):
		err = fmt.Errorf("timed out after %v", bootLimit)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	return fmt.Errorf("%s did not finish booting: %w%s", m.name, err, p.console.lastLines())
}

func (m *Machine) powerOn() (*process, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	err := m.start()
	return m.process, err
}

// start starts QEMU unless it is running. The caller holds m.mu.
func (m *Machine) start() error {
	if m.process != nil || m.group.ctx.Err() != nil {
		return m.group.ctx.Err()
	}
	p, err := m.startProcess()
	if err != nil {
		return fmt.Errorf("cannot start QEMU for %s: %w", m.name, err)
	}
	m.process = p
	m.status.Boots++
	m.group.cfg.Logger.Info("machine powered on", "host", m.name)
	m.group.workers.Go(func() { m.supervise(p) })
	return nil
}

// supervise follows one boot of the machine, and starts the next one after a reset.
func (m *Machine) supervise(p *process) {
	if err := m.configure(p); err != nil {
		p.kill(err)
	}
	<-p.exited
	cause := context.Cause(p.ctx)
	m.group.cfg.Logger.Info("machine stopped", "host", m.name, "cause", cause)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.process != p { // PowerOff was called
		return
	}
	m.process = nil
	if cause == errWatchdog {
		m.status.WatchdogResets++
	}
	if cause == errWatchdog || cause == errReset {
		if err := m.start(); err != nil {
			m.group.cfg.Logger.Error("could not restart the machine", "host", m.name, "error", err)
		}
	}
}

// PowerOff cuts the power. After it returns, no write of the machine reaches a disk.
func (m *Machine) PowerOff() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stop()
}

// stop kills QEMU. The caller holds m.mu.
func (m *Machine) stop() {
	if m.process != nil {
		m.process.kill(errPowerCut)
		<-m.process.exited
		m.process = nil
	}
}
