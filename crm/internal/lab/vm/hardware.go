package vm

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/vishvananda/netlink"

	"github.com/holdfast-ha/holdfast/crm/internal/lab/blockdev"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/guest"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/image"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/netdev"
)

// kernelParameters apply to all machines. With unknown_nmi_panic, the lab can cause a panic from outside.
const kernelParameters = "console=ttyS0 quiet net.ifnames=0 unknown_nmi_panic scsi_mod.scan=sync systemd.unit=multi-user.target systemd.show_status=no"

// emulationParameters skip self-tests and hardening that are slow under emulation. Fixed addresses let
// QEMU reuse translated code, and timers of low resolution cause fewer interrupts.
const emulationParameters = "nokaslr norandmaps mitigations=off no_timer_check nowatchdog cryptomgr.notests noreplace-smp init_on_alloc=0 " +
	"acpi=noirq rodata=off highres=off i8042.nokbd i8042.noaux " +
	"initcall_blacklist=tracer_init_tracefs,trace_eval_init,ftrace_check_for_weak_functions,slab_sysfs_init tsc=reliable"

// arguments returns the part of QEMU's command line that needs no file descriptors. The caller holds m.mu.
func (m *Machine) arguments() []string {
	cfg := &m.group.cfg
	cpu, parameters := "host", fmt.Sprintf("%s systemd.hostname=%s systemd.machine_id=%x", kernelParameters, m.name, m.id)
	if cfg.Accel == TCG {
		cpu, parameters = "qemu64", fmt.Sprintf("%s %s tsc_early_khz=%d", parameters, emulationParameters, m.group.tscKHz)
	}
	if image.HasSELinux(cfg.Image) {
		parameters += " " + selinuxParameters
	} else if cfg.Accel == TCG {
		parameters += " lsm=capability audit=0" // security modules are slow under emulation
	}
	return []string{
		"-name", m.name, "-accel", cfg.Accel, "-cpu", cpu, "-m", fmt.Sprint(cfg.Memory),
		"-uuid", fmt.Sprintf("%x-%x-%x-%x-%x", m.id[:4], m.id[4:6], m.id[6:8], m.id[8:10], m.id[10:]),
		"-nodefaults", "-no-user-config", "-display", "none", "-serial", "stdio",
		"-rtc", "base=" + m.now().UTC().Format("2006-01-02T15:04:05"),
		"-kernel", filepath.Join(cfg.Image, image.Kernel), "-initrd", filepath.Join(cfg.Image, image.Initramfs), "-append", parameters,
		"-device", "virtio-rng-pci", "-device", "virtio-scsi-pci", "-device", "i6300esb",
		// QEMU only reports these events. Its own reset would wait forever for a disk that hangs.
		"-action", "reboot=shutdown,shutdown=pause,watchdog=pause",
	}
}

func (p *process) option(name, format string, args ...any) {
	p.cmd.Args = append(p.cmd.Args, name, fmt.Sprintf(format, args...))
}

// addDisks attaches the private disks as virtio disks, and the shared ones as SCSI disks.
func (p *process) addDisks(disks []disk) error {
	lun := 0
	for n, d := range disks {
		conn, fd, err := p.socketPair()
		if err != nil {
			return err
		}
		export := blockdev.NewExport(d.storage, d.size)
		p.exports[d.name] = export
		p.workers.Go(func() {
			defer conn.Close()
			_ = export.Serve(p.ctx, conn) // fails when QEMU is killed
		})
		p.option("-blockdev", "driver=nbd,node-name=disk%d,server.type=fd,server.str=%d", n, fd)
		device, sysfs := "virtio-blk-pci", fmt.Sprintf("/sys/block/vd%c", 'a'+n)
		if d.shared {
			device, sysfs = fmt.Sprintf("scsi-hd,scsi-id=0,lun=%d,serial=shared%[1]d", lun), fmt.Sprintf("/sys/bus/scsi/devices/*:0:0:%d/block/*", lun)
			lun++
		}
		p.option("-device", "%s,drive=disk%d,werror=report,rerror=report", device, n)
		if strings.HasPrefix(d.name, "/dev/") {
			p.setup.Disks[d.name] = sysfs
		}
	}
	return nil
}

// addInterfaces connects the machine to each link of the switch, and to the management link.
func (p *process) addInterfaces(m *Machine) error {
	for link := range m.group.cfg.Links {
		tap, settings, err := m.group.cfg.Switch.Plug(m.name, link)
		if err != nil {
			return err
		}
		p.addInterface(fmt.Sprint("link", link), tap, settings.MAC)
		p.setup.Interfaces = append(p.setup.Interfaces, settings)
	}
	tap, err := netdev.NewTap(m.ns, "management", func(link netlink.Link) error { return netdev.Up(link, guest.LabAddress) })
	if err != nil {
		return err
	}
	p.addInterface("management", tap, guest.MAC)
	return nil
}

func (p *process) addInterface(id string, tap *os.File, mac string) {
	p.option("-netdev", "tap,id=%s,fd=%d", id, p.inherit(tap))
	p.option("-device", "virtio-net-pci,netdev=%s,mac=%s,romfile=", id, mac)
}
