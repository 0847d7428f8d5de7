package filesystem

import (
	"bufio"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents/internal/params"
)

// The kernel's two sorts of types: with a block device, and without one.
const (
	ondev = "on a device"
	nodev = "without a device"
)

// kernelTypes are the types that the kernel knows at this moment (proc_filesystems(5)).
func kernelTypes() map[string]string {
	types := map[string]string{}
	f, err := os.Open("/proc/filesystems")
	if err != nil {
		return types
	}
	defer f.Close()
	for s := bufio.NewScanner(f); s.Scan(); {
		if name, ok := strings.CutPrefix(s.Text(), "nodev\t"); ok {
			types[name] = nodev
		} else {
			types[strings.TrimSpace(s.Text())] = ondev
		}
	}
	return types
}

// loadable says whether the kernel has a module for a type. It loads it by this
// alias when somebody mounts one (get_fs_type() in fs/filesystems.c). Where the
// modules can not be seen, as in a container, the kernel itself is asked.
func loadable(fstype string) bool {
	var u unix.Utsname
	if unix.Uname(&u) != nil {
		return false
	}
	f, err := os.Open(filepath.Join("/lib/modules", unix.ByteSliceToString(u.Release[:]), "modules.alias"))
	if err != nil {
		ctl, err := unix.Fsopen(fstype, unix.FSOPEN_CLOEXEC)
		if err == nil {
			unix.Close(ctl)
		}
		return !errors.Is(err, unix.ENODEV)
	}
	defer f.Close()
	for s := bufio.NewScanner(f); s.Scan(); {
		if strings.HasPrefix(s.Text(), "alias fs-"+fstype+" ") {
			return true
		}
	}
	return false
}

// knownType says why this node can not mount the configured type, or nil.
func (c config) knownType() error {
	kind := c.kind()
	if kind == network && c.helper == "" {
		return fmt.Errorf("fstype %s needs the program mount.%s, which is not installed on this node", c.fstype, c.fstype)
	}
	if c.fstype == "" || c.helper != "" || kind == binding {
		return nil
	}
	types := kernelTypes()
	if types[c.fstype] != "" || loadable(c.fstype) {
		return nil
	}
	// A mistyped ext4 is as close to its predecessors, which are rarely meant.
	names := slices.DeleteFunc(slices.Collect(maps.Keys(types)), func(name string) bool { return name == "ext2" || name == "ext3" })
	return fmt.Errorf("fstype %s: this node's kernel does not support it, and there is no program mount.%s%s",
		c.fstype, c.fstype, params.Meant(c.fstype, names))
}

// helperFor finds the program that mounts a type, as mount(8) does (section
// "External helpers"): mount.TYPE, and mount.fuse for "fuse.sshfs" too. "" means
// that the kernel does it alone.
func (cfg Config) helperFor(fstype string) string {
	if fstype == "" || fstype == "none" || fstype == "bind" || strings.Contains(fstype, "/") {
		return ""
	}
	main, _, _ := strings.Cut(fstype, ".")
	for _, name := range []string{fstype, main} {
		path := filepath.Join(cfg.HelperDir, "mount."+name)
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0 {
			return path
		}
	}
	return ""
}
