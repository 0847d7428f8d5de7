package lab

import (
	"cmp"
	"context"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/blockdev"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/vm"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// DefaultSnapshot is the name of a snapshot for which the user gives none.
const DefaultSnapshot = "default"

// requiredStates lists the states in which a verb applies. Other verbs apply in every state.
var requiredStates = map[Verb][]vm.State{
	Panic:  {vm.Running, vm.Panicked},
	Pause:  {vm.Booting, vm.Running, vm.Paused, vm.Panicked},
	Resume: {vm.Paused},
	Clock:  {vm.Off, vm.Booting, vm.Running},
}

// changeVMs injects a fault that needs virtual machines. It checks all hosts before it changes any.
func (k *keeper) changeVMs(ctx context.Context, c Change) error {
	if k.vms == nil {
		return fail(api.NotApplicable, "'crm lab %s' needs virtual machines, and lab %s has containers: create a lab with 'crm lab up --vm'", c.Verb, k.options.Name)
	}
	if c.Verb == DiskFault && len(c.Disks) == 0 {
		c.Disks = k.options.diskPaths()
		if c.DiskFault == blockdev.Works {
			c.Disks = mapkeys.Sorted(k.vms.Machine(c.Hosts[0]).Status().Disks)
		}
	}
	if err := c.checkArguments(); err != nil {
		return err
	}
	for _, name := range c.Hosts {
		if err := c.checkMachine(name, k.vms.Machine(name).Status()); err != nil {
			return err
		}
	}
	return each(c.Hosts, func(name string) error {
		if err := c.applyTo(ctx, k.vms.Machine(name)); err != nil {
			return fail(api.Unavailable, "%s %s: %v", c.Verb, name, err)
		}
		return nil
	})
}

func (c *Change) checkArguments() error {
	switch {
	case c.Verb == DiskFault && !slices.Contains([]blockdev.Fault{blockdev.Works, blockdev.Fails, blockdev.Hangs}, c.DiskFault):
		return fail(api.BadRequest, "%q is not a disk fault: use fails, hangs or works", c.DiskFault)
	case c.Verb == DiskFault && len(c.Disks) == 0:
		return fail(api.BadRequest, "the lab has no shared disk: name another disk, such as --disk %s", vm.LocalDisk)
	case c.Verb == Snapshot && !goodName().MatchString(c.Snapshot):
		return fail(api.BadRequest, "%q is not a valid snapshot name: use up to 31 lowercase letters, digits and dashes", c.Snapshot)
	}
	return nil
}

func (c *Change) checkMachine(name string, s *vm.Status) error {
	if states, restricted := requiredStates[c.Verb]; restricted && !slices.Contains(states, s.State) {
		return fail(api.NotApplicable, "'crm lab %s' does not apply to %s, which is %s", c.Verb, name, s.State)
	}
	if c.Verb == Revert && !slices.Contains(s.Snapshots, c.Snapshot) {
		return fail(api.NoSuch, "%s has no snapshot %q; available snapshots: %s", name, c.Snapshot, cmp.Or(list(s.Snapshots), "none (create a snapshot with 'crm lab snapshot')"))
	}
	disks := mapkeys.Sorted(s.Disks)
	for _, disk := range c.Disks {
		if !slices.Contains(disks, disk) {
			return fail(api.NoSuch, "%s has no disk %q; available disks: %s", name, disk, list(disks))
		}
	}
	for _, disk := range disks {
		if c.Verb == Pause && s.Disks[disk] == blockdev.Hangs {
			return fail(api.NotApplicable, "%s cannot be paused while its disk %s hangs, because QEMU would wait for the disk", name, disk)
		}
	}
	return nil
}

func (c *Change) applyTo(ctx context.Context, m *vm.Machine) error {
	switch c.Verb {
	case Panic:
		return m.Panic()
	case Pause:
		return m.Pause()
	case Resume:
		return m.Resume()
	case Clock:
		return m.SetClock(ctx, c.Offset)
	case Revert:
		return m.Revert(ctx, c.Snapshot)
	case Snapshot:
		m.Snapshot(c.Snapshot)
	case DiskFault:
		m.SetDiskFault(c.DiskFault, c.Disks...)
	}
	return nil
}
