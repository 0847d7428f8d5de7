package hosts

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// Missing says what New would miss on this machine, one reason each; nothing
// when it can work.
func Missing(withSystemd bool) []string {
	var reasons []string
	if os.Geteuid() != 0 {
		reasons = append(reasons, "needs root (namespaces, mounts)")
	} else if !realRoot() {
		reasons = append(reasons, "needs full root privileges, which root in a user namespace or container does not have")
	} else if k, err := newKeeper(); err != nil { // a container's root
		reasons = append(reasons, fmt.Sprintf("needs full root privileges: %v", err))
	} else if err := k.end(); err != nil {
		reasons = append(reasons, err.Error())
	}
	tools := []struct{ name, pkg string }{{"nsenter", "util-linux"}, {"unshare", "util-linux"}, {"setpriv", "util-linux"}, {"mount", "util-linux"}, {"chroot", "coreutils"}}
	if withSystemd {
		tools = append(tools, struct{ name, pkg string }{"systemd-nspawn", "systemd-container"})
		if !anyExists("/usr/lib/systemd/systemd", "/lib/systemd/systemd") {
			reasons = append(reasons, "needs systemd to boot on the hosts (package systemd)")
		}
		if !anyExists("/usr/bin/dbus-daemon", "/usr/bin/dbus-broker") {
			reasons = append(reasons, "needs dbus on the hosts (package dbus)")
		}
	}
	for _, tool := range tools {
		if _, err := exec.LookPath(tool.name); err != nil {
			reasons = append(reasons, fmt.Sprintf("needs %s (package %s)", tool.name, tool.pkg))
		}
	}
	if roots, err := hierarchies(); err == nil && os.Geteuid() == 0 {
		for _, root := range roots {
			if errors.Is(unix.Access(root, unix.W_OK), unix.EROFS) {
				return append(reasons, fmt.Sprintf("needs to create cgroups, but %s is read-only (this is common in containers)", root))
			}
		}
	}
	return reasons
}

func anyExists(paths ...string) bool {
	return slices.ContainsFunc(paths, func(path string) bool {
		_, err := os.Stat(path)
		return err == nil
	})
}

// realRoot says whether our root is that of the machine: every user has the number here
// that it has there.
func realRoot() bool {
	users, err := os.ReadFile("/proc/self/uid_map")
	return err != nil || slices.Equal(strings.Fields(string(users)), []string{"0", "0", "4294967295"})
}

// orModule adds to an error what to do about it if the kernel lacks a part.
func orModule(err error, module string) error {
	for _, lacks := range []error{unix.EOPNOTSUPP, unix.ENODEV, unix.EAFNOSUPPORT, unix.EPROTONOSUPPORT} {
		if errors.Is(err, lacks) {
			return fmt.Errorf("%w: this kernel lacks %q; try 'modprobe %s'", err, module, module)
		}
	}
	return err
}

// MemoryFor is what a host needs while it is idle: a systemd, its journal and a
// daemon, and what it writes.
const MemoryFor = 100 << 20

// FreeMemory is what programs can still have on this machine, in bytes.
func FreeMemory() (int64, error) {
	f, err := os.Open("/proc/meminfo")
	if err != nil {
		return 0, err
	}
	defer f.Close()
	for lines := bufio.NewScanner(f); lines.Scan(); {
		var kib int64
		if _, err := fmt.Sscanf(lines.Text(), "MemAvailable: %d kB", &kib); err == nil {
			return kib << 10, nil
		}
	}
	return 0, errors.New("/proc/meminfo does not report the available memory")
}
