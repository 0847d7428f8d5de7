package vm

import (
	"os"
	"path"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/hosts"
)

const (
	usrLocal = "/usr/local"
	units    = usrLocal + "/lib/systemd/system/"
	// Program is the path of crm in a machine.
	Program = usrLocal + "/bin/crm"
	// agentProgram is a hard link to Program, so that the agent keeps its version when a user replaces Program.
	// Its name differs so that 'pkill crm' does not kill the agent.
	agentProgram = usrLocal + "/lib/holdfast-lab/lab-agent"
)

const agentUnit = `[Unit]
Description=Holdfast lab guest agent
Wants=network.target
Before=network.target network-online.target

[Service]
Type=notify
ExecStart=` + agentProgram + ` lab guest-agent
StandardError=journal+console
TimeoutStartSec=infinity
TimeoutStopSec=5s
OOMPolicy=continue
TasksMax=infinity
`

// Under emulation, each process and each udev rule adds noticeably to a boot. These are not needed in a lab.
const (
	maskedUnits = `getty.target getty-static.service ldconfig.service modprobe@.service kmod-static-nodes.service
		dev-hugepages.mount dev-mqueue.mount sys-kernel-debug.mount sys-kernel-tracing.mount sys-fs-fuse-connections.mount
		proc-sys-fs-binfmt_misc.automount systemd-binfmt.service systemd-firstboot.service systemd-hwdb-update.service
		systemd-journal-catalog-update.service systemd-logind.service systemd-machine-id-commit.service systemd-random-seed.service
		systemd-remount-fs.service systemd-sysusers.service systemd-tmpfiles-setup-dev.service systemd-update-done.service
		systemd-update-utmp.service systemd-update-utmp-runlevel.service systemd-ask-password-console.path systemd-ask-password-wall.path
		systemd-initctl.socket systemd-journald-audit.socket systemd-pcrphase.service systemd-pcrphase-sysinit.service systemd-repart.service
		systemd-boot-system-token.service systemd-tmpfiles-clean.timer cryptsetup.target integritysetup.target veritysetup.target
		initrd-switch-root.target initrd-switch-root.service initrd-cleanup.service initrd-parse-etc.service initrd-udevadm-cleanup-db.service
		initrd.target systemd-pcrphase-initrd.service systemd-sysext.service remote-cryptsetup.target remote-veritysetup.target`
	maskedGenerators = "cryptsetup debug getty gpt-auto hibernate-resume integritysetup rc-local run system-update sysv veritysetup"
	maskedRules      = `60-autosuspend 60-cdrom_id 60-drm 60-evdev 60-fido-id 60-input-id 60-persistent-alsa 60-persistent-input
		60-persistent-storage-tape 60-persistent-v4l 60-sensor 60-serial 70-camera 70-joystick 70-mouse 70-touchpad 70-uaccess 71-seat
		73-seat-late 73-special-net-names 75-net-description 78-sound-card 80-drivers 80-net-setup-link`
)

// skipSystemDisks keeps udev from probing the disks that the initramfs has mounted.
const skipSystemDisks = `KERNEL=="vd[abc]", ENV{UDEV_DISABLE_PERSISTENT_STORAGE_RULES_FLAG}="1"
`

// withoutFilters removes the system call filters of a service, which are slow to compile under emulation.
const withoutFilters = `[Service]
SystemCallFilter=
SystemCallArchitectures=
RestrictAddressFamilies=
RestrictNamespaces=no
RestrictRealtime=no
RestrictSUIDSGID=no
MemoryDenyWriteExecute=no
LockPersonality=no
ProtectHostname=no
ProtectClock=no
IPAddressDeny=
`

// systemFiles returns the files in /usr/local that start the agent and shorten the boot.
func systemFiles(accel string) []hosts.File {
	dropIn := func(service, text string) hosts.File {
		return hosts.File{Path: units + service + ".service.d/lab.conf", Data: []byte(text)}
	}
	files := []hosts.File{
		{Path: path.Dir(agentProgram), Mode: os.ModeDir | 0o755},
		{Path: usrLocal + "/sbin", Mode: os.ModeDir | 0o755},
		{Path: units + "lab-agent.service", Data: []byte(agentUnit)},
		{Path: units + "multi-user.target.wants/lab-agent.service", Link: "../lab-agent.service"},
		{Path: usrLocal + "/lib/systemd/journald.conf.d/kernel.conf", Data: []byte("[Journal]\nReadKMsg=no\n")},
		{Path: usrLocal + "/lib/udev/rules.d/10-lab.rules", Data: []byte(skipSystemDisks)},
		dropIn("systemd-journald", withoutFilters),
		dropIn("systemd-udevd", withoutFilters),
		dropIn("systemd-udev-trigger", "[Service]\nExecStart=\nExecStart=udevadm trigger --action=add --subsystem-match=block\n"),
	}
	if accel == TCG { // on a slow CPU, the daemon starves other processes at Nice=-10, and is starved itself at 0
		files = append(files, dropIn("holdfast", "[Service]\nNice=-5\nTimeoutStartSec=200s\n"))
	}
	mask := func(prefix, names, suffix string) {
		for name := range strings.FieldsSeq(names) {
			files = append(files, hosts.File{Path: prefix + name + suffix, Link: "/dev/null"})
		}
	}
	mask(units, maskedUnits, "")
	mask(usrLocal+"/lib/systemd/system-generators/systemd-", maskedGenerators, "-generator")
	mask(usrLocal+"/lib/udev/rules.d/", maskedRules, ".rules")
	return files
}

// firstBootFiles returns the files outside /usr/local, which the agent installs.
func (m *Machine) firstBootFiles() []hosts.File {
	files := []hosts.File{m.group.cfg.Switch.HostsFile(), {Path: "/etc/hostname", Data: []byte(m.name + "\n")}}
	for _, f := range m.group.cfg.Files {
		if !strings.HasPrefix(f.Path, usrLocal+"/") {
			files = append(files, f)
		}
	}
	return files
}
