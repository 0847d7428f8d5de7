package vm

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/blockdev"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

// responseLimit is how long a running machine may take to react to a fault.
const responseLimit = time.Minute

// Panic makes the kernel panic. The machine keeps its power until it is fenced or its watchdog expires.
func (m *Machine) Panic() error {
	p := m.current()
	if p == nil {
		return hosts.ErrOff
	}
	if err := p.execute("inject-nmi"); err != nil {
		return err
	}
	select {
	case <-p.panicked:
	case <-p.exited:
	case <-time.After(responseLimit):
		return errors.New("the kernel did not panic; check the sysctl kernel.unknown_nmi_panic")
	}
	return nil
}

// Pause stops the CPU, the clocks and the watchdog. It waits for disk requests in progress.
func (m *Machine) Pause() error { return m.setPaused("stop", true) }

// Resume continues a paused machine. Its clock is then behind by the length of the pause.
func (m *Machine) Resume() error { return m.setPaused("cont", false) }

func (m *Machine) setPaused(command string, paused bool) error {
	p := m.current()
	if p == nil {
		return hosts.ErrOff
	}
	if err := p.execute(command); err != nil {
		return err
	}
	p.paused.Store(paused)
	return nil
}

// SetClock sets the wall clock to the true time plus an offset, now and at each later boot.
func (m *Machine) SetClock(ctx context.Context, offset time.Duration) error {
	m.mu.Lock()
	m.status.ClockOffsetMS = offset.Milliseconds()
	pending := m.process == nil || m.process.setup.Clock.IsZero() // the boot will set the clock
	m.mu.Unlock()
	if pending {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, responseLimit)
	defer cancel()
	return m.Status().Agent().SetClock(ctx, time.Now().Add(offset))
}

// SetDiskFault changes how disks treat this machine's requests. The names are keys of Status.Disks.
func (m *Machine) SetDiskFault(fault blockdev.Fault, names ...string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, name := range names {
		m.status.Disks[name] = fault
	}
	m.applyDiskFaults()
}

// applyDiskFaults passes the faults to the current process. The caller holds m.mu.
func (m *Machine) applyDiskFaults() {
	if m.process == nil || !notify.Closed(m.process.configured) {
		return
	}
	for name, export := range m.process.exports {
		export.SetFault(m.status.Disks[name])
	}
}

// Snapshot saves the private disks as a power cut would leave them. It replaces a snapshot of the same name.
func (m *Machine) Snapshot(name string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.snapshots[name] = m.overlay.Snapshot()
}

// Revert cuts the power, restores the private disks from a snapshot, and boots the machine.
func (m *Machine) Revert(ctx context.Context, name string) error {
	m.mu.Lock()
	snapshot, ok := m.snapshots[name]
	if ok {
		m.stop()
		m.overlay.Revert(snapshot)
	}
	m.mu.Unlock()
	if !ok {
		return fmt.Errorf("there is no snapshot %q", name)
	}
	return m.Boot(ctx)
}
