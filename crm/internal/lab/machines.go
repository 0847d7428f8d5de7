package lab

import (
	"context"
	"net"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/netdev"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/records"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/vm"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
)

// machines runs the hosts of a lab: containers (hosts.Lab) or virtual machines (vm.Group).
// The switch and the client always belong to hosts.Lab.
type machines interface {
	Boot(ctx context.Context, name string) error
	Kill(name string) error
	Exec(ctx context.Context, name string, argv ...string) (string, error)
	Listen(name, socket string) (net.Listener, error)
	Power() hostagent.Power
}

// startMachines boots the hosts, with their network, disks, fence device and observer.
func (k *keeper) startMachines(ctx context.Context) (err error) {
	o := &k.options
	k.lab, err = hosts.New(ctx, hosts.Config{
		Machines: o.machines(), Links: o.Links, Interfaces: o.Interfaces, Reserved: o.Services,
		WithSystemd: o.VM == nil, External: o.VM != nil, WithClient: true, Files: o.files(), Dir: string(k.place), Logger: k.log,
	})
	if err != nil {
		return err
	}
	var disks []hosts.DiskConfig
	for _, d := range o.Disks {
		disks = append(disks, hosts.DiskConfig{Path: d.Path, Size: d.Size, Type: d.Type})
	}
	if o.VM != nil {
		return k.startVMs(ctx, disks)
	}
	k.machines = k.lab
	for _, d := range disks {
		if _, err := k.lab.MakeDisk(d); err != nil {
			return err
		}
	}
	return k.serveHosts()
}

func (k *keeper) startVMs(ctx context.Context, disks []hosts.DiskConfig) (err error) {
	o := &k.options
	k.tell("creating the disks")
	files := o.files()
	for name, text := range o.VM.Units {
		files = append(files, hosts.File{Path: unitDir + name, Data: []byte(text)})
	}
	k.vms, err = vm.New(ctx, vm.Config{
		Hardware: o.VM.Hardware, Image: o.VM.Image, Switch: k.lab, Links: o.Links, Shared: disks, Files: files, Dir: string(k.place), Logger: k.log,
	})
	if err != nil {
		return err
	}
	k.machines = k.vms
	if err := k.serveHosts(); err != nil {
		return err
	}
	k.tell("booting %s", list(k.lab.Hosts()))
	return k.boot(ctx, k.lab.Hosts())
}

// boot boots hosts concurrently. A boot can fail without a bug, for example if the host is fenced meanwhile.
func (k *keeper) boot(ctx context.Context, names []string) error {
	return each(names, func(name string) error {
		if err := k.machines.Boot(ctx, name); err != nil {
			return fail(api.Unavailable, "%v", err)
		}
		return nil
	})
}

// serveHosts offers the fence device and the observer in every host.
func (k *keeper) serveHosts() error {
	k.fence = &hostagent.Faulty{Power: powerSwitch{k.machines.Power(), k}}
	for _, name := range k.everybody() {
		owner := k.machines
		if name == hosts.Client {
			owner = k.lab
		}
		for socket, serve := range map[string]func(net.Listener) error{
			hosts.FenceSocket: func(l net.Listener) error { return hostagent.Serve(k.serving, l, k.powerFor(name)) },
			records.Socket: func(l net.Listener) error {
				return netdev.Serve(k.serving, l, func(c net.Conn) { k.observer.Observe(name, c) })
			},
		} {
			l, err := owner.Listen(name, socket)
			if err != nil {
				return err
			}
			k.servers.Go(func() {
				if err := serve(l); err != nil {
					k.log.Error("could not accept connections", "host", name, "socket", socket, "error", err)
				}
			})
		}
	}
	return nil
}
